"""Imports the user's file, and checks that the class in it is a state machine."""

from __future__ import annotations

import importlib.util
import inspect
import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType

from raft.machine.base import StateMachine
from raftviz.own_machine.guard import Guard, MachineError

REQUIRED_METHODS = ("apply", "query", "snapshot", "restore")
MAIN_GUARD = 'if the file is a program too, start that under if __name__ == "__main__"'


def load_class(machine: str, guard: Guard) -> type[StateMachine]:
    """Return the class that ``FILE:CLASS`` names. Raises MachineError."""
    file, _, name = machine.rpartition(":")
    path = Path(file).absolute()  # the user's code may change the directory
    module = _imported(path, guard)
    found = getattr(module, name, None)
    if not isinstance(found, type):
        known = ", ".join(_own_classes(module)) or "none"
        raise MachineError(f"{path.name} has no class {name}; its classes: {known}")
    if missing := [method for method in REQUIRED_METHODS if not _defines(found, method)]:
        raise MachineError(f"{name} is not a state machine: it lacks {', '.join(missing)}")
    if not hasattr(found, "check"):
        raise MachineError(f"{name} has no method check: derive it from raft.StateMachine")
    return found


def _imported(path: Path, guard: Guard) -> ModuleType:
    """Import a file as Python would if it were beside the program. Raises MachineError."""
    # The name is the same on every server, because ``pickle`` stores it in snapshots.
    name = path.stem.replace(".", "_")
    if name in sys.modules or importlib.util.find_spec(name) is not None:
        name += "_machine"
    loader = SourceFileLoader(name, str(path))
    spec = importlib.util.spec_from_loader(name, loader)
    assert spec is not None
    sys.modules[name] = module = importlib.util.module_from_spec(spec)
    sys.path.append(str(path.parent))  # last, so that no neighbour replaces one of our modules
    sys.argv = [str(path)]
    sys.dont_write_bytecode = True  # a cache would miss an edit within the same second
    imported = _source_of(path)
    guard.is_outdated = lambda: _source_of(path) != imported
    with guard.importing(path.name, advice=MAIN_GUARD):
        loader.exec_module(module)
    return module


def _source_of(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except OSError:
        return None


def _own_classes(module: ModuleType) -> list[str]:
    classes = inspect.getmembers(module, inspect.isclass)
    return [name for name, found in classes if found.__module__ == module.__name__]


def _defines(kind: type, method: str) -> bool:
    """Return whether a class has a method, other than the empty one of ``StateMachine``."""
    found = getattr(kind, method, None)
    return callable(found) and found is not getattr(StateMachine, method)
