"""The examples of syntax in the reference of the command language."""

from raftviz.commands.language import parse
from tests.docs.pages import Page
from tests.support.paths import ROOT


def test_every_example_parses_to_a_command_that_can_be_written_again():
    page = Page(ROOT / "docs/commands.md")
    examples = [
        line for block in page.blocks if block.language == "text" for line in block.commands
    ]
    assert examples
    for example in examples:
        assert parse(str(parse(example))) == parse(example)
