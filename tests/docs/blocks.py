"""Runs the code blocks of a page.

The ``sh`` and ``python`` blocks of a page run in order, in one shell and one directory, and must
succeed; ``toml`` blocks must parse. Ports 70xx are replaced by free ones. Comments on the lines
directly above a block change that:

    <!-- file: NAME -->      write the block to this file instead
    <!-- patch: NAME -->     apply the block, one hunk of a diff without its header, to this file
    <!-- prints: TEXT -->    also require TEXT in the output
    <!-- output -->          the previous block must have printed these lines, in this order
    <!-- status: N -->       expect this exit status
    <!-- screen: TEXT -->    start each command on a terminal, and wait for TEXT
    <!-- slow -->            run the block only in the slow suite
    <!-- tested: tests/FILE.py::NAME -->    this test covers the block instead
"""

from __future__ import annotations

import re
import shlex
import tomllib
from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise
from pathlib import Path

from tests.docs import development
from tests.docs.pages import Block, Page, PageError
from tests.docs.shell import Shell
from tests.support.cluster import free_ports
from tests.support.paths import ROOT

SHELLS = ("sh", "bash")
MISSPELLED = ("shell", "console", "zsh", "py", "python3", "pycon")
"""Languages under which an example would escape being run."""

_PORT = re.compile(r"(?<![\w.])70\d\d\b")


def run_page(
    page: Page, folder: Path, *, slow: bool = False, program: str = "bash"
) -> dict[Block, str]:
    """Run the blocks in ``folder`` with a shell, and return their outputs. Raises PageError."""
    relocate = with_free_ports(page.text)
    outputs: dict[Block, str] = {}
    with Shell(folder, program) as shell:
        for previous, block in pairwise([None, *page.blocks]):
            if block.has("slow") and not slow:
                continue
            directives = tuple((name, relocate(text)) for name, text in block.directives)
            local = replace(block, text=relocate(block.text), directives=directives)
            try:
                if str(page) in development.PAGES and block.language in SHELLS:
                    local = development.check(local, slow=slow)
                if block.has("output"):
                    _require_lines(local.text, outputs.get(previous, ""))
                outputs[block] = _run(local, shell)
            except (PageError, TimeoutError, SyntaxError, tomllib.TOMLDecodeError) as error:
                raise PageError(f"{block.where}: {error}") from None
    return outputs


def with_free_ports(text: str) -> Callable[[str], str]:
    """Return a function that replaces each port 70xx of ``text`` by the same free port."""
    numbers = sorted(set(_PORT.findall(text)))
    ports = dict(zip(numbers, free_ports(len(numbers)), strict=True))
    return lambda part: _PORT.sub(lambda found: str(ports[found[0]]), part)


def patched(text: str, hunk: str) -> str:
    """Apply lines that start with ``+``, ``-`` or a space to a text. Raises PageError."""
    lines = hunk.splitlines(keepends=True)
    old, new = ("".join(line[1:] for line in lines if line[0] != other) for other in "+-")
    if text.count(old) != 1:
        raise PageError(f"the patch fits {text.count(old)} places, expected 1")
    return text.replace(old, new)


def _run(block: Block, shell: Shell) -> str:
    if block.language in MISSPELLED:
        raise PageError(f"a {block.language} block is not run; expected sh, python or text")
    if block.language == "toml":
        tomllib.loads(block.text)
    elif block.language == "python":
        compile(block.text, block.where, "exec", dont_inherit=True)

    output = ""
    if block.has("tested"):
        for test in block.arguments("tested"):
            _require_test(test)
    elif block.has("file"):
        _succeed(shell, _writing(block.arguments("file")[0], block.text))
    elif block.has("patch"):
        (name,) = block.arguments("patch")
        text = _succeed(shell, f"cat {shlex.quote(name)}")
        _succeed(shell, _writing(name, patched(text, block.text)))
    elif block.has("screen"):
        (text,) = block.arguments("screen")
        output = "\n".join(shell.show(command, text) for command in block.commands)
    elif block.language in (*SHELLS, "python"):
        script = block.text
        if block.language == "python":
            script = f"{_writing('example.py', script)}\npython -W error example.py"
        output = _succeed(shell, script, int(next(iter(block.arguments("status")), 0)))

    for text in block.arguments("prints"):
        if text not in output:
            raise PageError(f"{text!r} is not in the output:\n{output}")
    return output


def _require_lines(expected: str, output: str) -> None:
    remaining = iter(output.splitlines())
    for line in expected.splitlines():
        if line and line not in remaining:
            raise PageError(f"the line {line!r} is not in the output, or not in order:\n{output}")


def _writing(name: str, text: str) -> str:
    """Return the commands that write a file, relative to the shell's current directory."""
    folder = shlex.quote(str(Path(name).parent))
    return f"mkdir -p {folder}\nprintf %s {shlex.quote(text)} > {shlex.quote(name)}"


def _succeed(shell: Shell, script: str, expected: int = 0) -> str:
    status, output = shell.run(script, expected)
    if status != expected:
        raise PageError(f"exit status {status}, expected {expected}:\n{output}")
    return output


def _require_test(test: str) -> None:
    file, _, name = test.partition("::")
    path = ROOT / file
    definition = rf"def {re.escape(name.rpartition('::')[2])}\("
    if not (path.is_file() and re.search(definition, path.read_text(encoding="utf-8"))):
        raise PageError(f"there is no test {test}")
