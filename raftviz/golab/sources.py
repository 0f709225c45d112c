"""Reads a Go package as declarations, so that nothing depends on the names of its files."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

_COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]*|/\*.*?\*/|`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+'""", re.DOTALL
)
_BRACKET_OR_KEYWORD = re.compile(
    r"(?P<opening>[({\[])|(?P<closing>[)}\]])|^[ \t]*(?:import|func|type|var|const)\b", re.MULTILINE
)
_METHOD = re.compile(r"func\s*\((?:\s*\w+\b)??[\s*]*(?P<receiver>\w+)(?:\[.*?\])?\s*\)\s*\w+")
_GROUP = re.compile(r"\w+\s*\((?P<members>.*)\)", re.DOTALL)
_INNERMOST_BRACKETS = re.compile(r"\([^(){}]*\)|\{[^(){}]*\}")
_LEADING_NAMES = re.compile(r"^\s*(\w+(?:\s*,\s*\w+)*)", re.MULTILINE)
_UNQUALIFIED_NAME = re.compile(r"(?<![\w.])\w+|(?<=\.\.\.)\w+")
_IMPORT = re.compile(r'(?:import[ \t]+)?(?:(?P<alias>[\w.]+)[ \t]+)?"(?P<path>[^"\n]+)"')
_VERSION_SUFFIX = re.compile(r"/v\d+$")


@dataclass(frozen=True, slots=True)
class Declaration:
    """A top-level declaration, with all up to the next one."""

    file: Path
    start: int
    """Its offset in the file's text."""
    code: str
    """Its text, with spaces in place of comments and literals."""
    names: frozenset[str]
    """The names that it declares. A method counts as a part of its receiver's type."""
    mentions: frozenset[str]
    """The names that it may refer to, apart from fields and the members of other packages."""

    @property
    def end(self) -> int:
        return self.start + len(self.code)

    @property
    def is_import(self) -> bool:
        return self.code.lstrip().startswith("import")


def read(file: Path) -> str:
    """Return a source file's text, such that writing it again keeps every byte."""
    return file.read_text("utf-8", "surrogateescape")


def go_files(package: Path, *, with_tests: bool = False) -> list[Path]:
    """Return the files of a folder that Go compiles, as far as their names decide that."""
    files = (file for file in sorted(package.glob("[!_.]*.go")) if file.is_file())
    return [file for file in files if with_tests or not file.name.endswith("_test.go")]


def source_of(package: Path, *, with_tests: bool = False) -> str:
    """Return the text of a package's files."""
    return "\n".join(map(read, go_files(package, with_tests=with_tests)))


def declarations_of(package: Path, *, with_tests: bool = False) -> list[Declaration]:
    """Return the declarations in a package's files."""
    files = go_files(package, with_tests=with_tests)
    return [declaration for file in files for declaration in _declarations_in(file)]


def _declarations_in(file: Path) -> Iterator[Declaration]:
    code = _COMMENT_OR_LITERAL.sub(lambda found: _blank(found[0]), read(file))
    for start, end in pairwise([*_top_level_starts(code), len(code)]):
        part = code[start:end]
        mentions = frozenset(_UNQUALIFIED_NAME.findall(part))
        yield Declaration(file, start, part, _declared_names(part.strip()), mentions)


def _top_level_starts(code: str) -> Iterator[int]:
    depth = 0
    for found in _BRACKET_OR_KEYWORD.finditer(code):
        if found["opening"]:
            depth += 1
        elif found["closing"]:
            depth -= 1
        elif depth == 0:
            yield found.start()


def _declared_names(code: str) -> frozenset[str]:
    if code.startswith("import"):
        return frozenset()
    if method := _METHOD.match(code):
        return frozenset([method["receiver"]])
    if group := _GROUP.match(code):
        lists = _LEADING_NAMES.findall(_without_brackets(group["members"]))
    else:
        after_keyword = code.split(maxsplit=1)[-1]
        lists = _LEADING_NAMES.findall(after_keyword)[:1]
    names = {name.strip() for names in lists for name in names.split(",")}
    return frozenset(names - {"_"})


def _without_brackets(code: str) -> str:
    """Remove all that stands in parentheses or braces."""
    count = 1
    while count:
        code, count = _INNERMOST_BRACKETS.subn("", code)
    return code


def _blank(text: str) -> str:
    """Return spaces in place of a text, with its line breaks."""
    return "\n".join(" " * len(line) for line in text.split("\n"))


def declaring(name: str, package: list[Declaration]) -> list[Declaration]:
    """Return the declarations of a name. Those of a type include its methods."""
    return [declaration for declaration in package if name in declaration.names]


def needed_by(roots: Iterable[Declaration], package: list[Declaration]) -> set[Declaration]:
    """Return some declarations, and all of their package to which they may refer, transitively."""
    needed = set(roots)
    added = needed
    while added:
        mentions = frozenset[str]().union(*(declaration.mentions for declaration in added))
        added = {other for other in package if other.names & mentions} - needed
        needed |= added
    return needed


def reduced_to(kept: set[Declaration], file: Path) -> str | None:
    """Return a file's text with only these declarations, at their lines; None if it has none."""
    own = [declaration for declaration in kept if declaration.file == file]
    if not own:
        return None
    declarations = list(_declarations_in(file))
    text = read(file)
    parts = [text[: declarations[0].start]]
    for declaration in declarations:
        part = text[declaration.start : declaration.end]
        if declaration.is_import:
            parts.append(_IMPORT.sub(lambda found: _if_used(found, own), part))
        else:
            parts.append(part if declaration in kept else _blank(part))
    return "".join(parts)


def _if_used(imported: re.Match[str], users: list[Declaration]) -> str:
    """Return the text of an import, or "" if Go would reject it as unused."""
    if imported["alias"] in ("_", "."):
        return imported[0]
    names = _names_of(imported)
    return imported[0] if any(_members(user, names) for user in users) else ""


def _names_of(imported: re.Match[str]) -> set[str]:
    """Return what an import may be called.

    The folder ``tester1`` has ``tester``, and ``go-deadlock`` has ``deadlock``.
    """
    if imported["alias"]:
        return {imported["alias"]}
    _, _, folder = _VERSION_SUFFIX.sub("", imported["path"]).rpartition("/")
    return {folder.rstrip("0123456789"), *folder.split("-")}


def members_used(package: list[Declaration], import_path: str) -> dict[Declaration, set[str]]:
    """Return the members of another package to which each declaration refers."""
    qualifiers: defaultdict[Path, set[str]] = defaultdict(set)
    for declaration in package:
        if declaration.is_import:
            text = read(declaration.file)[declaration.start : declaration.end]
            for imported in _IMPORT.finditer(text):
                if imported["path"] == import_path:
                    qualifiers[declaration.file] |= _names_of(imported)
    return {user: _members(user, qualifiers[user.file] & user.mentions) for user in package}


def _members(user: Declaration, qualifiers: set[str]) -> set[str]:
    patterns = (rf"(?<![\w.]){qualifier}\.(\w+)" for qualifier in qualifiers)
    return {member for pattern in patterns for member in re.findall(pattern, user.code)}
