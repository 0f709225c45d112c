"""Runs in the page's own Python, while the page is made: compiles the program into two archives.

The first has what is imported until the explorer has been seen for a while, the second all else.
Source is left out, and so are docstrings: the page loads in half the time.
"""

from __future__ import annotations

import ast
import importlib.util
import marshal
import re
import sys
import time
import zipfile
from pathlib import Path

from raftviz.web.imports import CODE, DataclassCode
from raftviz.web.more import ARCHIVE, NAMES

TIMEOUT = 600.0
"""Seconds after which an address counts as stuck. It needs a few on an idle machine."""
BUSY_TURNS = 50
"""Turns after which the next key is typed although the explorer is not idle."""
WALKTHROUGH = "?play=split-vote&seed=7"
TRIED = ("", "?lesson=elections", WALKTHROUGH)
KEYS = (":", "help\r", "\x1b", "?", "\x1b", "k", "L", "\x1b")
ALWAYS = ("encodings/cp437", "zipfile/", "importlib/", "raftviz/web/watched")
"""What reads files from an archive: while the page is made, the program is in a folder. And what a
guest needs, for whom there is no cluster to try here."""
NEVER = ("test/", "idlelib/", "tkinter/", "turtledemo/", "ensurepip/")
"""Modules that nobody can ask for in a page, by how their names begin."""


def pack(folder: str) -> None:
    """Write both archives, and a still picture, beside the folder ``program``."""
    work = Path(folder)
    code = DataclassCode()
    code.install()
    for address in TRIED:
        picture = _try(address)
        if not address:
            (work / "still.svg").write_text(picture, encoding="utf-8")
    library = next(path for path in sys.path if path.endswith(".zip"))
    needed = {getattr(module, "__file__", None) or "" for module in sys.modules.values()}
    program = work / "program"
    with (
        zipfile.ZipFile(library) as known,
        zipfile.ZipFile(work / "python.zip", "w") as first,
        zipfile.ZipFile(work / ARCHIVE, "w") as more,
    ):
        for name in known.namelist():
            if not name.endswith("/"):
                is_first = f"{library}/{name}" in needed or name.startswith(ALWAYS)
                _add(first if is_first else more, name, known.read(name))
        for path in sorted(program.rglob("*")):
            if path.is_file():
                is_first = path.suffix != ".py" or str(path) in needed
                name = path.relative_to(program).as_posix()
                _add(first if is_first else more, name, path.read_bytes())
        names = " ".join(map(_module, more.namelist()))
        _add(first, f"raftviz/web/{NAMES}", names.encode())
        _add(first, f"raftviz/web/{CODE}", marshal.dumps(dict(code)))


def _module(file: str) -> str:
    return file.removesuffix(".pyc").removesuffix("/__init__").replace("/", ".")


def _try(address: str) -> str:
    """Type all keys, so that the explorer imports what it needs; return its first screenshot.

    Raises TimeoutError.
    """
    from raftviz.web.start import Page  # All dataclasses are made after ``install``.

    drawn: list[str] = []
    page = Page(address, 160, 48, drawn.append, drawn.append, lambda: None)
    keys, deadline, picture, turns = iter(KEYS), time.monotonic() + TIMEOUT, "", 0
    while time.monotonic() < deadline:
        is_idle = page.turn() != 0
        if page.explorer is None:
            continue
        view = page.explorer.state.view
        # A walkthrough waits for the user before any leader is elected.
        if not (picture or view.leader or (address == WALKTHROUGH and view.servers)):
            continue
        turns += 1
        if is_idle or turns >= BUSY_TURNS:
            picture, turns = picture or _without_fonts(page.explorer.export_screenshot()), 0
            if (key := next(keys, None)) is None:
                return picture
            page.typed(key)
    raise TimeoutError(f"the explorer did not start in {TIMEOUT:g} s; retry on a less busy machine")


def _without_fonts(picture: str) -> str:
    """Take out of an SVG where its fonts are: a page asks no other for anything."""
    return re.sub(r"@font-face\s*\{.*?\}", "", picture, flags=re.DOTALL)


def _parse(source: bytes) -> ast.Module:
    """Parse a module, and give decorated classes a short docstring that stays.

    A dataclass without one gets its signature as docstring, and to find that takes a while.
    """
    module = ast.parse(source)
    for node in ast.walk(module):
        if isinstance(node, ast.ClassDef) and node.decorator_list:
            node.body += ast.parse("__doc__ = '-'").body
    return module


def _add(archive: zipfile.ZipFile, name: str, data: bytes) -> None:
    if name.startswith(NEVER):
        return
    if name.endswith(".py"):
        ours = name.startswith("raft")
        code = compile(_parse(data) if ours else data, name, "exec", dont_inherit=True, optimize=2)
        # Such a file is taken as it is: no source is looked for.
        head = importlib.util.MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
        name, data = name + "c", head + marshal.dumps(code)
    archive.writestr(zipfile.ZipInfo(name), data, zipfile.ZIP_DEFLATED, 9)
