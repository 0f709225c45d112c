"""Each check of the manual accepts a correct page and rejects a stale or broken one."""

import re
import time
from contextlib import suppress

import psutil
import pytest

from tests.docs import development, generate
from tests.docs.blocks import run_page
from tests.docs.inline import wrong_commands
from tests.docs.links import broken_links
from tests.docs.pages import Block, Page, PageError
from tests.docs.parsers import programs
from tests.docs.references import REFERENCES
from tests.support.deadline import DEADLINE


@pytest.fixture
def page(tmp_path):
    def write(*parts):
        (tmp_path / "page.md").write_text("\n".join(parts) + "\n", encoding="utf-8")
        return Page(tmp_path / "page.md")

    return write


def block(text, *directives, language="sh"):
    comments = "".join(f"<!-- {directive} -->\n" for directive in directives)
    return f"{comments}```{language}\n{text}\n```\n"


def test_a_stale_region_is_detected_and_rewritten(page):
    stale = page("before", "<!-- generated: rules -->", "old", "<!-- /generated -->", "after")
    assert generate.regenerated(stale) != stale.text
    generate.main([str(stale.path)])
    fresh = Page(stale.path)
    assert generate.regenerated(fresh) == fresh.text
    assert re.fullmatch(r"before\n.*`vote-twice`.*\nafter\n", fresh.text, re.S)


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        (["<!-- generated: rule -->", "<!-- /generated -->"], "unknown region 'rule'"),
        (["<!-- generated: rules -->", "prose"], "lacks its"),
        (["<!-- generated: rules -->", "<!-- generated: keys -->", "<!-- /generated -->"], "lacks"),
    ],
)
def test_a_malformed_region_is_refused(page, lines, message):
    with pytest.raises(PageError, match=message):
        generate.regenerated(page(*lines))


@pytest.mark.parametrize("name", REFERENCES)
def test_a_reference_is_independent_of_the_terminal_width(name, monkeypatch):
    def render(columns):
        monkeypatch.setenv("COLUMNS", columns)
        programs.cache_clear()
        return REFERENCES[name]()

    assert render("30") == render("300")


def test_broken_links_and_anchors_are_reported(page):
    found = broken_links(
        page(
            "# The `raft` tool, again\n# Twice\n# Twice",
            "[a](page.md#the-raft-tool-again) [b](#twice-1) [c](https://example.org/x) `[d](e)`\n",
            "[f](gone.md) [g](#twice-2) ![h](gone.svg)",
        )
    )
    assert list(found) == [
        "page.md:6: gone.md: no such file",
        "page.md:6: #twice-2: no such heading",
        "page.md:6: gone.svg: no such file",
    ]


@pytest.mark.parametrize(
    ("command", "problem"),
    [
        ("raftviz --servers 3 run FILE --seed=7 | grep --count x", None),
        ("raft COMMAND --help", None),
        ("raft certs make DIR [--days N]", None),
        ("raftviz rnu FILE", "raftviz has no command rnu"),
        ("raftviz run --sede 7", "raftviz run has no option --sede"),
        ("raft certs revoke", "raft certs has no command revoke"),
        (".venv/bin/raft get x --join", "raft get has no option --join"),
    ],
)
def test_mentioned_commands_are_checked_against_the_parsers(page, command, problem):
    found = list(wrong_commands(page(f"`{command}`", block(command))))
    assert [message.rpartition(": ")[2] for message in found] == ([problem] * 2 if problem else [])


def test_blocks_share_a_shell_a_directory_and_ports(page, tmp_path):
    example = page(
        block("mkdir sub; cd sub; export PORT=7001"),
        block("port = 7001", "file: a.toml", language="toml"),
        block('grep -x "port = $PORT" a.toml', "prints: port = 7001"),
        block("import os; print(os.environ['PORT'])", language="python"),
        block("(exit 3)\necho continued", "status: 3", "prints: continued"),
        block("sh -c 'test -t 1 && cat a.toml && exec sleep 60'", "screen: port = 7001"),
        block("false", "slow"),
        block("false", "tested: tests/docs/test_checks.py::test_background_jobs_are_ended"),
        block("false", language="text"),
    )
    assert int(run_page(example, tmp_path)[example.block("os.environ")]) != 7001


def test_a_patch_must_fit_and_quoted_output_must_be_in_order(page, tmp_path):
    def run(hunk, output):
        example = page(
            block("a\nb\nc", "file: a.txt", language="text"),
            block(hunk, "patch: a.txt", language="diff"),
            block("cat a.txt"),
            block(output, "output", language="text"),
        )
        return run_page(example, tmp_path)[example.block("cat")]

    assert run(" a\n-b\n+x", "x\nc") == "a\nx\nc\n"
    with pytest.raises(PageError, match="fits 0 places"):
        run(" c\n-b\n+x", "x\nc")
    with pytest.raises(PageError, match="'x' is not in the output, or not in order"):
        run(" a\n-b\n+x", "c\nx")


@pytest.mark.parametrize(
    ("broken", "message"),
    [
        (block("false\ntrue"), "exit status 1, expected 0"),
        (block("false && true"), "exit status 1, expected 0"),
        (block("if true; then"), "exit status 2, expected 0"),
        (block("exit"), "the shell exited"),
        (block("true", "status: 1"), "exit status 0, expected 1"),
        (block("(exit 2)\nfalse", "status: 1"), "exit status 2, expected 1"),
        (block("echo a", "prints: b"), "'b' is not in the output"),
        (block("echo a", "screen: b"), "not seen"),
        (block("false", "slow"), "exit status 1"),
        (block("true", "tested: tests/docs/test_checks.py::test_gone"), "there is no test"),
        (block("true", "print: a"), "unknown directive 'print'"),
        (block("true", language="console"), "is not run"),
        (block("1 / 0", language="python"), "ZeroDivisionError"),
        (block("def", "file: a.py", language="python"), "invalid syntax"),
        (block("a = ", language="toml"), "Invalid value"),
    ],
)
def test_a_broken_block_is_reported_with_its_line(page, tmp_path, broken, message):
    with pytest.raises(PageError, match=rf"(?s)^page\.md:[12]: .*{message}"):
        run_page(page(broken), tmp_path, slow=True)


def test_background_jobs_are_ended(page, tmp_path):
    (output,) = run_page(page(block("sleep 600 & echo $!")), tmp_path).values()
    deadline = time.monotonic() + DEADLINE
    with suppress(psutil.NoSuchProcess):
        while psutil.Process(int(output)).status() != psutil.STATUS_ZOMBIE:
            assert time.monotonic() < deadline


def test_tests_and_benchmarks_are_not_run():
    text = "pytest -q tests/docs  # all\npython -m tests.docs.generate\nraft sim\n"
    assert development.check(Block("", "sh", text, ()), slow=False).commands == ["raft sim"]


@pytest.mark.parametrize(
    ("command", "slow"),
    [
        ("pytest -q tests/gone.py", False),
        ("python -m tests.gone.module", False),
        pytest.param("pytest tests/docs/test_readme.py -k gone", True, marks=pytest.mark.slow),
    ],
)
def test_a_missing_test_or_benchmark_is_reported(page, command, slow):
    with pytest.raises(PageError, match=r"page\.md:1: .*gone"):
        development.check_inline(page(f"`{command}`"), slow=slow)
