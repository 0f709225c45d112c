"""Checks the commands that run tests and benchmarks, which take too long to be run here.

The usual suite checks that their files and modules exist. The slow suite also collects the tests
and imports the modules.
"""

from __future__ import annotations

import importlib.util
import re
import shlex
import subprocess
import sys
from dataclasses import replace

from tests.docs.pages import Block, Page, PageError
from tests.support.paths import ROOT

PAGES = ("tests/README.md", "docs/contributing.md", "docs/performance.md")
"""The pages to which this applies. On other pages, these commands run like any other."""

_COMMAND = re.compile(r"^(?:\w+=\S* +)*(?:\S*/)?(?:pytest |python3? -m (\S+))(.*)$", re.MULTILINE)


def check(block: Block, *, slow: bool) -> Block:
    """Check the ``pytest`` and ``python -m`` commands, and return the block without them."""
    text = block.text.replace("\\\n", " ")
    for module, rest in _COMMAND.findall(text):
        if module in ("", "pytest"):
            _check_pytest(shlex.split(rest, comments=True), slow=slow)
        else:
            _check_module(module, slow=slow)
    return replace(block, text=_COMMAND.sub("", text))


def check_inline(page: Page, *, slow: bool) -> None:
    """Check the ``pytest`` and ``python -m`` commands in a page's code spans. Raises PageError."""
    for where, text in page.inline_code():
        try:
            check(Block(where, "sh", text, ()), slow=slow)
        except PageError as error:
            raise PageError(f"{where}: {error}") from None


def _check_pytest(arguments: list[str], *, slow: bool) -> None:
    expanded = []
    for argument in arguments:
        file, separator, name = argument.partition("::")
        if file.startswith("tests/"):
            paths = sorted(ROOT.glob(file.rstrip("/")))
            if not paths:
                raise PageError(f"there is no {file}")
            expanded += [f"{path}{separator}{name}" for path in paths]
        elif argument != "--snapshot-update":
            expanded.append(argument)
    if slow:
        _python("-m", "pytest", *expanded, "--collect-only", "-q", "-n", "0")


def _check_module(module: str, *, slow: bool) -> None:
    try:
        found = importlib.util.find_spec(module)
    except ModuleNotFoundError:
        found = None
    if found is None:
        raise PageError(f"there is no module {module}")
    if slow:
        _python("-c", f"import {module}")


def _python(*arguments: str) -> None:
    command = [sys.executable, *arguments]
    finished = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if finished.returncode != 0:
        raise PageError(f"{shlex.join(arguments)} failed:\n{finished.stdout}{finished.stderr}")
