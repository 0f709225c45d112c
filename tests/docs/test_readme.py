"""The README's first commands, on which CI relies, and its way to the rest of the manual."""

import pytest

from tests.docs.pages import Page, manual
from tests.docs.shell import Shell
from tests.paths import ROOT

README = Page(ROOT / "README.md")


def test_the_commands_to_explore_and_to_test_are_one_line_each():
    blocks = [block for block in README.blocks if block.language == "sh"]
    explore, tests = (block.text.splitlines() for block in blocks[:2])
    assert len(explore) == len(tests) == 1
    assert explore[0].endswith("/raftviz")
    assert "pytest" in tests[0]


def test_every_command_installs_a_copy_in_an_empty_environment():
    """A failed attempt leaves its Python in .venv, and with -e an old pip asks for setup.py."""
    lines = [line for block in README.blocks for line in block.text.splitlines()]
    commands = [line for line in lines if "pip install" in line]
    assert commands
    for command in commands:
        assert "-m venv --clear .venv" in command
        assert "-e" not in command.split()


def test_powershell_is_given_no_script_that_its_default_policy_blocks():
    assert [code for _, code in README.inline_code() if r"\activate" in code.lower()] == []


def test_every_page_of_the_manual_is_linked():
    linked = {target for _, target in README.links()}
    assert {str(page) for page in manual()} - linked == {str(README)}


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("command", "shown"),
    [
        ("raftviz lesson tour", "The tour"),
        ("raftviz lesson figure-8 --class", "Figure 8"),
    ],
)
def test_a_newcomers_first_command_opens_its_lesson(command, shown, tmp_path):
    assert command in {code for _, code in README.inline_code()}
    with Shell(tmp_path) as shell:
        assert shown in shell.show(command, shown)
