"""Decides which facts of a surface the user docs show.

The docs show a word if it occurs in a code span or a code block, including the generated tables.

- A Python name is shown if the docs show its module and its name, and a member if they also show
  the member's name. A parameter is shown if it is required, or if the docs show its name.
- Where the docs refer to ``pydoc X``, they show all of a class X, or the examples of a module X.
- A subcommand, flag, command, variable, lesson or scenario is shown if the docs show its name.
- All keys, and all types and fields of JSON events, are shown.
"""

import doctest
import inspect
import pkgutil
import re
from functools import cached_property

import raft.testing
from tests.compatibility import surface_library as library

_DOTTED_NAME = re.compile(r"(?<![\w./-])raft(?:viz)?(?:\.[a-z_]+)*(?![\w/])")
_PYDOC = re.compile(r"pydoc ([\w.]+)")
_PLACEHOLDER = re.compile(r"argument-\d+")


class Shown:
    """What some pages show."""

    def __init__(self, pages):
        spans = [text for page in pages for _where, text in page.inline_code()]
        blocks = [block.text for page in pages for block in page.blocks]
        self._code = "\n".join([*spans, *blocks])
        self._whole_classes = []
        for name in _PYDOC.findall(self._code):
            self._follow_pydoc(name)
        self._words = {*re.findall(r"\w+", self._code), *re.findall(r"[\w-]+|\?", self._code)}

    def _follow_pydoc(self, name):
        subject = pkgutil.resolve_name(name)
        if inspect.isclass(subject):
            self._whole_classes.append(name)
        else:
            examples = doctest.DocTestParser().get_examples(subject.__doc__)
            self._code += "".join(f"\n{example.source}" for example in examples)

    @cached_property
    def modules(self):
        """The modules that the pages name. Those of ``raft.testing`` have short names."""
        named = set(_DOTTED_NAME.findall(self._code)) - {"raftviz"}
        for module in pkgutil.iter_modules(raft.testing.__path__):
            if module.name in self._code.splitlines():
                named.add(f"raft.testing.{module.name}")
        return sorted(filter(_is_module, named))

    def select(self, facts):
        """Return those of the facts that the pages show."""
        of_library = {fact for fact in facts if fact.split()[0] in library.KINDS}
        return {
            *(fact for fact in of_library if self._shows_library_fact(fact, of_library)),
            *filter(self._shows_program_fact, facts - of_library),
        }

    def _shows_library_fact(self, fact, facts):
        kind, subject, *details = fact.split(" ", 3)
        name = subject.partition("=")[0]
        if any(_is_within(name, whole) for whole in self._whole_classes):
            return True
        owners = (module for module in self.modules if _is_within(name, module))
        module = max(owners, key=len, default="")
        *parts, last = name.removeprefix(module).split(".")
        spellings = (last, last.lower()) if kind == "member" else (last,)
        if not (module and self._shows(*parts) and any(map(self._shows, spellings))):
            return False
        if kind not in ("param", "position", "default"):
            return True
        parameter = details[1] if kind == "position" else details[0].partition("=")[0]
        return f"required {name} {parameter}" in facts or self._shows(parameter)

    def _shows_program_fact(self, fact):
        kind, _, subject = fact.partition(" ")
        match kind:
            case "key":  # The reference of keys is generated from the same tables.
                return True
            case "json" | "json-value":  # The docs refer to their definitions in the source.
                return True
            case "accepts":
                return subject in self._code
            case "cli":
                words = _PLACEHOLDER.sub("", subject).partition(" default ")[0]
                return self._shows(*words.replace(" choice ", " ").split())
            case "page":  # Most parameters of the address are shown as the flags of a lab.
                return self._shows(subject) or self._shows(f"--{subject}")
            case _:
                return self._shows(*re.findall(r"[\w?-]+", subject))

    def _shows(self, *words):
        return all(word in self._words for word in words if word)


def _is_within(name, owner):
    return name == owner or name.startswith(f"{owner}.")


def _is_module(name):
    try:
        return inspect.ismodule(pkgutil.resolve_name(name))
    except (ImportError, AttributeError):  # a file such as raft.db, or a call such as raft.read
        return False
