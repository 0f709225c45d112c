"""``raftviz export --stops`` turns a rehearsed demo into its deck, and the explorer leads there."""

import re
import shlex
from pathlib import Path

import pytest

from raftviz.api.trust import Trusted
from raftviz.export.scenario import scenario
from tests.journeys import demo
from tests.journeys.audience import audience_of
from tests.journeys.plans import read_plan
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.export.test_slides import FAILOVER, export
from tests.raftviz.export.test_slides import shots as shots
from tests.raftviz.lab.test_holds import NEXT, run_of
from tests.support.paths import ROOT

SMALL = 80, 24
ELECTION = ["freeze", *[NEXT] * 5]
NO_ELECTION = "No leader can be elected: no server reaches a majority of the voters."
ELECTION_TITLES = [
    "S4 starts an election",
    "4 servers grant S4 their votes",
    "S4 wins term 1",
    "5 servers store no-op",
    "S4 commits index 1",
]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def save_session(*commands):
    Path("a.txt").write_text("\n".join(scenario(run_of(7, commands))), encoding="utf-8")


def titles_of(shots):
    return [shot.title for shot in shots]


def test_a_page_shows_the_messages_of_its_stop(shots):
    save_session(*ELECTION)
    export("a.txt --stops --to pdf")
    assert titles_of(shots) == ELECTION_TITLES
    assert all(shot.caption.startswith(f"{shot.title}:") for shot in shots)
    requests, votes, _, stored, _ = (shot.figure.description for shot in shots)
    assert requests.count("RequestVote") == votes.count("to S4: vote.") == 4
    assert "index 1: term 1, no-op" in stored


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("commands", "titles"),
    [
        (["put x 1", "kill leader"], ["S4 appends x=1 at index 2", "S4 crashed"]),
        (["delay 3 40ms"], ["delay 3 40ms"]),
        (["get x"], ["get x"]),
        (["heal", "status"], []),
        (["kill 4 5", "timeout 1 2", NEXT], ["S4 and S5 crashed", *["Split vote in term 2"] * 2]),
        ([NEXT] * 5, ["S4's followers commit index 1", "S4 sends heartbeats"]),
    ],
    ids=["reported", "not reported", "a read", "no effect", "the same news again", "idle"],
)
def test_the_pages_of_actions(shots, commands, titles):
    save_session(*ELECTION, *commands)
    export("a.txt --stops --to pdf")
    assert titles_of(shots) == [*ELECTION_TITLES, *titles]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("commands", "caption"),
    [
        (["get x"], ""),
        (["delay 3 40ms"], ""),
        (["loss 1 2 20%"], ""),
        (["chaos on"], ""),
        (["loss 4 2 20%"], ""),
        (
            ["isolate 4", "get x"],
            "get x waits: S4 reaches no majority to confirm that it still leads.",
        ),
        (["kill 1 2 4", "advance 500ms", "put x 3"], NO_ELECTION),
        (["kill 1 2 4", "advance 500ms", "get x"], NO_ELECTION),
        (["kill 1 2 4", "advance 500ms", "delay 3 40ms"], ""),
        (["isolate 4", "get x @4", "advance 500ms", "get y"], ""),
        (["add 6"], "The operator asks the cluster to add S6."),
        (["add 6 as learner"], "The operator asks the cluster to add S6 as a learner."),
        (["remove leader"], "The operator asks the cluster to remove S4."),
        (["demote 2 by force"], "The operator asks the cluster to demote S2."),
        (["replace 2 6"], "The operator asks the cluster to replace S2 with S6."),
    ],
    ids=lambda value: value[-1] if isinstance(value, list) else "",
)
def test_the_caption_of_an_action_is_about_that_action(shots, commands, caption):
    save_session(*ELECTION, *commands)
    export("a.txt --stops --to pdf")
    assert (shots[-1].title, shots[-1].caption) == (commands[-1], caption)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("commands", "title", "outcome"),
    [
        (["remove 2", "advance 200ms"], "S2 is removed", "S2 has left the cluster"),
        (["thaw", "remove 2", "wait 100ms"], "S2 is removed", "S2 has left the cluster"),
        (["add 6", "advance 1s"], "S4 commits C_new", "S6 is a voter now."),
        (["kill 1 2 3", "add 6", "advance 5100ms"], "S4 cannot commit", "not known whether S6"),
        (["thaw", "remove 4 by force", "wait 100ms"], "S4 is removed", "S4 has left the cluster"),
        (
            ["thaw", "kill 1 2 3", "remove 5 by force", "wait 100ms"],
            "The outcome of remove 5 by force",
            "not known whether S5",
        ),
    ],
    ids=["left", "while time runs", "joined", "timed out", "leader left", "between stops"],
)
def test_one_page_has_the_outcome_of_a_membership_change(shots, commands, title, outcome):
    save_session(*ELECTION, *commands)
    export("a.txt --stops --to pdf")
    assert [shot.title for shot in shots if outcome in shot.caption] == [title]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("options", "is_drawn"),
    [
        ("--stops --scene 'S2 crashed'", False),
        ("--stops --scene 'S4 commits index 2'", True),
        ("--scene 'S2 crashed'", False),
    ],
)
def test_an_old_reply_is_not_drawn(shots, options, is_drawn):
    save_session(*ELECTION, "put x 1", "advance 200ms", "kill 2")
    assert raftviz("export", "a.txt", "--to", "pdf", *shlex.split(options)).exit_code == 0
    assert ("put x=1, OK" in shots[0].figure.description) == is_drawn


@pytest.mark.thorough
def test_a_milestone_between_stops_gets_a_page_if_it_says_something_new(shots):
    """The test of the manual's demo has the other case: the write that is overwritten."""
    save_session(*ELECTION, "chaos on seed 1 every 50ms kinds loss", "advance 60ms")
    export("a.txt --stops --to pdf")
    assert titles_of(shots)[-1] == "Fault: S5 → S1: loss 30 %"


@pytest.mark.thorough
def test_a_run_without_a_stop_gets_its_end(shots):
    save_session("freeze")
    export("a.txt --stops --to pdf")
    assert titles_of(shots) == ["The end of the run"]


def test_scene_lists_and_accepts_the_titles(shots):
    save_session(*ELECTION)
    contents = export("a.txt --stops --to pdf --scene 0", status=2)
    assert re.findall(r"^ +\d+  (.*)$", contents, re.MULTILINE) == ELECTION_TITLES
    raftviz("export", "a.txt", "--stops", "--to", "pdf", "--scene", "1,S4 wins term 1")
    assert titles_of(shots) == ["S4 starts an election", "S4 wins term 1"]


@pytest.mark.thorough
def test_png_gets_a_file_for_each_page():
    save_session("freeze", NEXT, NEXT)
    export("a.txt --stops --output a.png")
    assert sorted(map(str, Path().glob("*.png"))) == ["a-01.png", "a-02.png"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("options", ["--output a.pdf", "--to pdf", "--to pdf --output deck"])
def test_a_script_with_scenes_is_refused_with_the_command_that_works(shots, options):
    Path("my demo.txt").write_text(FAILOVER)
    refusal = raftviz("export", "my demo.txt", "--stops", *options.split())
    assert (refusal.exit_code, shots) == (2, [])
    _, *command = shlex.split(refusal.stderr.partition("run: ")[2])
    assert raftviz(*command).exit_code == 0
    assert titles_of(shots) == ["A leader", "Failover"]


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ("--to gif", "applies to png, pdf and figure"),
        ("--to pdf --at 1s", "cannot be combined with --at"),
    ],
)
def test_stops_are_for_pages_of_the_whole_run(options, error):
    assert error in export(f"figure-8 --stops {options}", status=2)


@pytest.mark.slow
def test_the_deck_of_the_manuals_demo_has_the_screens_captions(shots):
    """An undone kill leaves no page, neither in the saved session nor in the recording."""
    manual = (ROOT / "docs/slides.md").read_text(encoding="utf-8")
    (save,) = re.findall(r"Type `(:save .*?)`", manual)
    (command,) = re.findall(r"run `raftviz export (demo.*?)`", manual)
    _, rows = read_plan(demo.HEADING)
    captions = []
    with demo.audience_of_demo(SMALL, record=Trusted(Path("a.raftviz"))) as audience:
        audience.wait_for("frozen")
        audience.press(":kill 2")
        audience.wait_for("4 of 5 up")
        audience.press(":undo")
        audience.wait_for("undid")
        for key in (key for keys, _ in rows for key in keys):
            press = audience.next if key == demo.NEXT else audience.press
            press(key)
            audience.pause(demo.MAX_PAUSE_IN_ROW)
            if key not in ("w", "%"):  # these wait for Enter
                captions.append(audience.state.statement.text)
        audience.press(save)
        audience.wait_for("slides: raftviz export demo.txt --stops")
        audience.press("Enter")
        audience.wait_for("--output", "to replay it: raftviz run")
    for arguments in (command, "a.raftviz --stops --to pdf"):
        shots.clear()
        export(arguments)
        assert [shot.caption for shot in shots] == captions


@pytest.mark.thorough_variants
@pytest.mark.parametrize("word", ["slides", "export", "pdf"])
def test_a_search_leads_to_save(word):
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        audience.wait_for("frozen")
        audience.press("#", *word)
        audience.wait_for("save … +save a scenario for slides")
        audience.press("Enter")
        audience.wait_for("raftviz export", ": save")


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", ["deck.pdf", "Deck.PNG", "deck.gif"])
def test_save_writes_no_script_under_the_name_of_a_deck(name):
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        audience.wait_for("frozen")
        audience.press(f":save {name}")
        audience.wait_for("for slides: save demo.txt, then raftviz export")
    assert not Path(name).exists()


@pytest.mark.thorough
def test_save_keeps_the_keys_working_and_answers_in_the_past():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        audience.wait_for("frozen")
        audience.next()
        audience.press(":save demo.txt")
        audience.wait_for("raftviz export demo.txt")
        audience.next()
        audience.wait_for("grant S4 their votes")
        audience.next("N")
        audience.press(":save past.pdf")
        audience.wait_for("for slides: save demo.txt")
        audience.press(":save past.txt")
        audience.wait_for("raftviz export past.txt")
