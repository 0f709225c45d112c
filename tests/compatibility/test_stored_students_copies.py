"""A stored students' copy opens as homework, without its hints, and gives the same grades.

``raftviz quiz --assign week4`` of release bfd5c950 wrote the copy. Its original is
``golden/hand-ins/2/own.md``, with a hint and a text of ``lost`` added to the first challenge.
"""

from pathlib import Path

from raftviz.lesson import load
from raftviz.lesson.homework import challenges
from tests.compatibility.test_stored_hand_ins import assert_stored_columns_are_kept
from tests.raftviz.cli.test_main import raftviz

GOLDEN = Path(__file__).parent / "golden"
COPY = GOLDEN / "students-copies" / "bfd5c950" / "week4.challenges.md"


def test_homework_shows_none_of_the_help_in_the_copy():
    stored = load(str(COPY)).steps[0]
    shown = challenges(str(COPY)).steps[0]
    assert stored.hints
    assert shown.hints == ()
    assert [lost.text for lost in shown.lost] == ["This attempt can no longer reach the goal."]


def test_the_copy_gives_the_stored_grades(monkeypatch):
    monkeypatch.chdir(GOLDEN / "hand-ins" / "2")
    result = raftviz("grade", "week4.challenges", "inbox", "--lesson", str(COPY))
    assert_stored_columns_are_kept(result.stdout)
