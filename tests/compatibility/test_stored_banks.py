"""A bank lives on in a course: its seed keeps its questions, and its links keep opening them.

To pin a new format, write both files with ``ARGUMENTS`` into a folder named after its version.
Releases f3829ddd, cc7e194c, bfd5c950 and 6cd2897f write the files of version 1.
"""

from pathlib import Path
from urllib.parse import urlsplit

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.exam.bank.contents import FORMAT_VERSION
from raftviz.exam.bank.files import stored_version
from raftviz.exam.script import settings_of
from raftviz.lesson.quiz.generated import LOG_NOTATION
from raftviz.web.address import parse_link
from tests.raftviz.exam.bank.readers import object_banks, read_bank, shown

GOLDEN = Path(__file__).parent / "golden" / "banks"
ARGUMENTS = ("--variants", "1", "--seed", "goldenQuestions", "--site", "https://example.edu/raft/")
STORED = [
    GOLDEN / str(version) / name
    for version in range(1, FORMAT_VERSION + 1)
    for name in ("raft.xml", "raft.zip")
]
each_bank = pytest.mark.parametrize(
    "path", STORED, ids=lambda path: f"{path.parent.name}/{path.name}"
)


def written_again(path, folder):
    CliRunner().invoke(main, ["bank", str(folder / path.name), *ARGUMENTS], catch_exceptions=False)
    return (folder / path.name).read_bytes()


def graded_parts(content):
    """Return all that may not change. An explanation may."""
    return [
        (item.category, item.title, shown(item.text), item.choices, item.answer, item.link)
        for item in read_bank(content)
    ]


@each_bank
def test_a_stored_bank_is_recognised(path):
    assert stored_version(path) == int(path.parent.name)


@each_bank
def test_its_seed_gives_the_same_questions(path, tmp_path):
    assert graded_parts(written_again(path, tmp_path)) == graded_parts(path.read_bytes())


def test_canvas_recognises_the_banks_and_questions_of_an_earlier_import(tmp_path):
    def identifiers(content):
        return [element.get("ident") for bank in object_banks(content) for element in (bank, *bank)]

    path = GOLDEN / "1" / "raft.zip"
    assert identifiers(written_again(path, tmp_path)) == identifiers(path.read_bytes())


@each_bank
def test_its_links_open_their_questions(path):
    for stored in read_bank(path.read_bytes()):
        (item,) = parse_link(f"?{urlsplit(stored.link).query}").guide.items
        question = item.step.question
        assert item.step.settings == settings_of(stored.logs)
        situation = item.step.narrative.splitlines()[0].removesuffix(f" {LOG_NOTATION}")
        assert situation in shown(stored.text)
        assert shown(stored.text).endswith(question.text)
        assert (question.choices, question.answer) == (stored.choices, stored.answer)
