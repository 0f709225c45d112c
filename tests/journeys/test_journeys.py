"""The README's five minutes and the manual's demo tell their story at any pace of the keys."""

import re
from pathlib import Path
from string import ascii_uppercase

import pytest

from raftviz.api.free_play import FREE_PLAY_SPREAD
from raftviz.lesson import load
from tests.journeys import demo
from tests.journeys.audience import audience_of, audience_of_lesson
from tests.journeys.plans import FORMER_DEMO, read_plan
from tests.journeys.proofs import CLASSROOM, check_stored
from tests.support.cases import slow

README = Path(__file__).parents[2] / "README.md"
README_KEYS = list("LnNknyr%nwwnhn&#?q")
SMALL, LARGE = (80, 24), (120, 30)
AT_ONCE, TALKING, LECTURING = 0, 10, 120
"""The seconds between two steps."""
GLANCE, SENTENCE = 1.0, 1.8
"""The seconds that it takes to read a headline, and a whole caption."""
ENDING = 9.0
"""The seconds that it takes to read the two rows on which write survived."""
AFTERMATH = 30
"""The seconds after the heal for which the audience watches its outcome."""
TWO_LEADERS = r"★ (S\d) term \d+ +★ (S\d) term"
VOTING = r"(grants?|denies|deny) S\d"
LOST_ON_A_WIRE = r"(?<!\d  )× (\w+ )?lost"
"""A mark in the picture. In the events, a time precedes it."""
AT = r"( ?→ ?S\d)?"
"""The server of a request in the client's box, which names it if there is room."""
MAX_PRESSES = 12
"""The most presses of next from one sentence of the README to the following one."""
DEMO_PRESSES = 36
NEVER = "stalled", "No answer to clients", "lost/s", r"\bnop\b", "too fast to follow"


def at_every_size_and_pace(*fixed):
    """Sweep sizes and paces. ``.ci/run`` has the quickest case, and the ``fixed`` ones."""
    cases = [(size, pause) for size in (SMALL, LARGE) for pause in (AT_ONCE, TALKING, LECTURING)]
    return pytest.mark.parametrize(
        ("size", "pause"),
        [case if case in ((SMALL, AT_ONCE), *fixed) else slow(*case) for case in cases],
        ids=[f"{width}x{height}-{pause}s" for (width, height), pause in cases],
    )


def check_never(pictures, *patterns):
    for picture in pictures:
        for pattern in patterns:
            assert not picture.shows(pattern), f"{pattern}:\n{picture.text}"


def check_beats(audience, start, *beats, seconds):
    """Check that each beat is readable, and appears after the one before it."""
    for beat in beats:
        start = audience.reads(beat, after=start, seconds=seconds)


def check_captions_agree_with_header(pictures):
    for picture in pictures:
        leaders = re.findall(r"★ (?:\w+ )*?(S\d)", picture.header)
        if deposed := re.match(r"(S\d) steps down", picture.caption):
            assert deposed[1] not in leaders, picture.text
        if leading := re.search(r"(S\d) (?:wins|leads|can commit)", picture.caption):
            assert leading[1] in leaders, picture.text


def watch_election(audience, pause):
    start = audience.now
    audience.wait_for(r"▌ S\d wins term")
    audience.pause(pause)
    check_beats(audience, start, "starts an election", VOTING, seconds=GLANCE)
    if pause:
        check_beats(audience, start, "wins term .* votes, a majority", seconds=SENTENCE)


def write_to_both_sides(audience, pause):
    """Return the name of the old leader."""
    audience.press("%", "Enter")
    partitioned = audience.now
    audience.wait_for(TWO_LEADERS)
    beats = r"S\d cannot commit", f"{VOTING}|Split vote"
    check_beats(audience, partitioned, *beats, seconds=GLANCE)
    old, new = re.search(TWO_LEADERS, audience.picture.header).groups()
    audience.pause(pause)
    asked = audience.now
    for _ in (old, new):
        audience.press("w", "Enter")
        audience.pause(pause)
    if pause:
        waits = f"put x=1 waits: {old} reaches no majority"
        beats = f"{old} appends x=1", waits, f"{new} appends x=2", f"{new} commits index", waits
        check_beats(audience, asked, *beats, seconds=GLANCE)
        uncommitted = r"\[ *t\d+( x=1 *\]| *\].*\n.* x=1 )"  # the command is inside, or below
        assert audience.picture.shows(uncommitted), audience.picture.text
    return old


def heal(audience, old, pause):
    healed = audience.now
    audience.press("h")
    audience.pause(max(pause, AFTERMATH))
    ending = f"x=2 survives, x=1 was overwritten: the old leader {old} was in a minority"
    check_beats(audience, healed, "The network is healed", seconds=GLANCE)
    beats = f"{old} steps down", "deleted (its|their) entries.*x=1 was never committed", ending
    check_beats(audience, healed, *beats, seconds=SENTENCE)
    if pause == LECTURING:  # the client gives up after five simulated seconds
        knowledge = rf"x=1{AT} (\? )?unknown", "The client got no answer"
    else:
        knowledge = f"x=1{AT} (× )?failed", "The client was told that it failed"
    audience.reads(ending, after=healed, seconds=ENDING)
    outcome = "x=1 (lost|overwritten)|was overwritten"
    assert not audience.picture.shows(outcome), "an old outcome leaves"
    for picture in (picture for picture in audience.since(healed) if picture.shows(ending)):
        for text in (rf"x=2{AT} (│.*\n.*│ )?✓ OK", "x=1 (lost|overwritten)", *knowledge):
            assert picture.shows(text), f"{text}:\n{picture.text}"
    check_never(audience.since(healed), LOST_ON_A_WIRE, "━ partition", "state x=1")


def undo_a_fault(audience, pause):
    """Return the picture of the fault."""
    running = int(re.search(r"(\d) of 5 up", audience.picture.header)[1])
    audience.press("&")
    audience.wait_for("currentTerm|votedFor|pause")
    audience.pause(pause)
    audience.press("Esc", "k")
    audience.wait_for(f"{running - 1} of 5 up")
    audience.pause(GLANCE)
    after_fault = audience.picture
    assert "overwritten" not in after_fault.caption
    audience.press("Ctrl-U")
    audience.wait_for(f"{running} of 5 up")
    return after_fault


def start_the_tour(audience):
    audience.press("L", "Enter")
    audience.wait_for(r"\b1/\d+")
    audience.press("n")
    audience.wait_for(r"\b2/\d+")


def test_the_journey_has_the_keys_of_the_readme():
    text = README.read_text(encoding="utf-8")
    section = text.partition("## The first five minutes")[2].partition("\n## ")[0]
    assert re.findall("`(.)`", section) == README_KEYS


def go_on_until(audience, pattern, pause):
    for _ in range(MAX_PRESSES):
        caption = audience.next()
        audience.pause(pause)
        assert audience.picture.caption == caption, "the picture holds"
        if audience.picture.shows(pattern):
            return
    pytest.fail(f"expected {pattern}:\n{audience.transcript}")


@pytest.mark.thorough_variants
@at_every_size_and_pace((LARGE, TALKING), (SMALL, LECTURING))
def test_the_first_five_minutes(size, pause):
    with audience_of(size, seed=7, delay_spread=FREE_PLAY_SPREAD, is_first_start=True) as audience:
        audience.wait_for("Esc hides", "n next")
        audience.pause(pause)
        audience.wait_for("★ leader")
        assert audience.next()
        audience.next("N")
        audience.press("Esc", "Space")
        audience.pause(pause)
        audience.press("k")
        go_on_until(audience, r"▌ S\d wins term [2-9]", pause)
        audience.press("y")
        audience.wait_for("is_quorum")
        audience.press("Esc", "r")
        audience.wait_for("5 of 5 up")
        audience.press("%", "Enter")
        go_on_until(audience, TWO_LEADERS, pause)
        audience.press("w", "Enter", "w", "Enter")
        go_on_until(audience, "✓ OK", pause)
        audience.press("h")
        go_on_until(audience, "x=2 survives, x=1 was overwritten", pause)
        check_never(audience.pictures, *NEVER)
        check_captions_agree_with_header(audience.pictures)
        undo_a_fault(audience, pause)
        audience.press("#")
        audience.wait_for("Search keys and commands")
        audience.press("Esc")
        start_the_tour(audience)


@pytest.mark.thorough_variants
@at_every_size_and_pace((SMALL, TALKING), (LARGE, LECTURING))
def test_the_same_story_while_time_runs(size, pause):
    with audience_of(size, seed=7) as audience:
        watch_election(audience, pause)
        killed = audience.now
        audience.press("k")
        watch_election(audience, pause)
        check_beats(audience, killed, "crashed: it was the leader", seconds=SENTENCE)
        old = write_to_both_sides(audience, pause)
        heal(audience, old, pause)
        check_never(audience.pictures, *NEVER)
        check_captions_agree_with_header(audience.pictures)
        check_never([undo_a_fault(audience, pause)], "overwritten")


@pytest.mark.thorough
def test_the_ending_is_told_again_after_the_heal_is_undone():
    with audience_of(SMALL, seed=7) as audience:
        watch_election(audience, AT_ONCE)
        write_to_both_sides(audience, AT_ONCE)
        audience.wait_for(r"put x=2→S\d.*\n.*✓ OK")
        audience.press("h")
        audience.wait_for("x=2 survives")
        audience.press("Ctrl-U")
        audience.wait_for(TWO_LEADERS, "put x=1 waits")
        audience.press("h")
        audience.wait_for("x=2 survives, x=1 was overwritten")


@pytest.mark.thorough
@at_every_size_and_pace((CLASSROOM, TALKING), (SMALL, LECTURING))
def test_the_demo_of_fifteen_minutes(size, pause, pytestconfig):
    _, rows = read_plan(demo.HEADING)
    assert sum(keys.count(demo.NEXT) for keys, _ in rows) <= DEMO_PRESSES
    with demo.audience_of_demo(size) as audience:
        proofs = demo.give_demo(audience, pause)
        check_never(audience.pictures, *NEVER)
        check_captions_agree_with_header(audience.pictures)
    if size == CLASSROOM and pause == TALKING:
        check_stored("demo", proofs, pytestconfig)


@pytest.mark.thorough
def test_the_demos_former_command_and_keys_tell_the_same_story():
    with audience_of(CLASSROOM, seed=7, rate=0.0) as audience:
        demo.give_demo(audience, AT_ONCE, FORMER_DEMO)


def marked_right(picture):
    """Return the letters of the choices that the screen marks as right."""
    return re.findall(r"✓ +([A-E])\b", picture.text)


def carry_step(audience, cues, pause):
    """Press only Page Down, from a step's text to the following step."""
    audience.wait_until(lambda: audience.run is not None and audience.run.ready)
    index = audience.run.index
    question = audience.run.step.question
    while not audience.picture.shows("playing"):
        assert marked_right(audience.picture) == [], audience.picture.text
        audience.pause(pause)
        audience.press("PgDn")
    audience.wait_for("✓ goal reached", "n reveal")
    audience.pause(pause + GLANCE)
    deciding = audience.picture
    assert marked_right(deciding) == [], deciding.text
    told = deciding.caption if audience.run.step.goal_caption else deciding.text
    assert all(cue in told for cue in cues), f"{cues}:\n{deciding.text}"
    audience.press("PgDn")
    assert marked_right(audience.picture) == [ascii_uppercase[question.answer]]
    while audience.run.index == index:
        assert audience.picture.caption == deciding.caption, "the verdict has the goal's picture"
        assert audience.run.notice is None, audience.picture.text
        audience.pause(pause)
        audience.press("PgDn")


@pytest.mark.thorough
@pytest.mark.parametrize(("size", "pause"), [(SMALL, AT_ONCE), ((100, 28), TALKING), (LARGE, 1)])
def test_the_class_of_ninety_minutes(size, pause):
    command, rows = read_plan("A 90-minute class")
    (name,) = re.fullmatch(r"raftviz lesson (\S+) --class", command).groups()
    with audience_of_lesson(size, load(name), in_class=True) as audience:
        for keys, cues in rows:
            audience.press(*keys)
            audience.pause(GLANCE)
            carry_step(audience, cues, pause)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [SMALL, (100, 28), LARGE])
@pytest.mark.parametrize("is_first_start", [True, False])
def test_the_readmes_story_shows_all_four_entries(size, is_first_start):
    all_four = r"index +1 +2 +3 +4\b", r"t1 +t2 +t3 +t3 .*\n.* x=2"
    with audience_of(size, seed=7, is_first_start=is_first_start) as audience:
        audience.skip_to_caption("sends heartbeats")
        audience.press("k")
        audience.skip_to_caption("leads, and reaches 4 of 5")
        write_to_both_sides(audience, AT_ONCE)
        audience.wait_for(*all_four, r"t1 +t2 +\[t2 *\].*\n.* x=1")
        audience.press("h")
        audience.wait_for(*all_four, "x=1 (lost|overwritten)")
