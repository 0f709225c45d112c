"""The harness finds the log in structs of many shapes, and accuses no program that it misreads."""

import pytest

from tests.raftviz.golab.runs import findings, passes
from tests.support.sample import seeds

pytestmark = pytest.mark.thorough

SCRIPT = """
    put x 1
    put y 2
    kill 2
    restart 2
    put x 3
    put y 4
    kill 1
    restart 1
    cas x 3 5
    get y
    put z 7
    wait 600ms
"""
SNAPSHOTS = "--snapshot-entries=3"
CONFIRMED = "confirmed by Start() and applyCh"
READ_RIGHTLY = {
    "dummy": ("rf.log", "rf.lastIncluded", "rf.commitIndex, confirmed"),
    "no-dummy": ("rf.entries", "rf.cut +1", "rf.committed, confirmed"),
    "from-zero": ("rf.log", "rf.lastIncluded +2", "rf.commitIndex, confirmed"),
    "lookalikes": ("rf.log", "rf.base +1", "rf.commitIndex, confirmed"),
    "wraps-snapshot": ("rf.log", "rf.lastIncluded", "rf.commitIndex, confirmed"),
    "indexed": ("rf.log", "rf.log[0].Index", "rf.commitIndex, confirmed"),
    "nested": ("rf.store.records", "rf.store.latest.upTo +1", "rf.progress.commit, confirmed"),
    "relative-commit": ("rf.withDummy.log", "rf.withDummy.lastIncluded", "from applyCh"),
    "nil-vote": (
        "rf.withDummy.log",
        "rf.withDummy.lastIncluded",
        "rf.withDummy.commitIndex, confirmed",
    ),
    "corrected": ("rf.RaftvizLog()", None, "rf.RaftvizCommitIndex(), confirmed"),
}
"""For a shape, where its log, its first index and its commitIndex are."""


@pytest.mark.parametrize("shape", READ_RIGHTLY)
def test_a_log_is_found_and_followed_through_snapshots_and_restarts(shape, lab):
    option, (log, first_index, commit) = lab(f"dictator {shape}"), READ_RIGHTLY[shape]
    found = findings(option)
    assert found["log"] == f"{log}, {CONFIRMED}"
    assert (found.get("first index"), found["commitIndex"]) == (first_index, commit)

    ends = (f"s{n}.last_index == 7 && s{n}.commit == 7 && s{n}.snapshot > 3" for n in (1, 2, 3))
    result = passes(option, SCRIPT + "\n".join(f"expect {end}" for end in ends), SNAPSHOTS)
    assert result.of_type("LogGuessed") == []


@pytest.mark.parametrize(
    ("shape", "status"),
    [
        ("no-terms", "A GUESS, on which no verdict rests: it has put"),
        ("miscorrected", "A GUESS, on which no verdict rests: it has put"),
        ("stale-tail", "A GUESS, on which no verdict rests: it has entries that a later leader"),
        ("no-base", f"{CONFIRMED}, but A GUESS after a snapshot: as read, it starts at index 1"),
        ("shifted-by-restart", CONFIRMED),
    ],
)
def test_a_misread_log_is_drawn_as_a_guess(shape, status, lab):
    option = lab(f"dictator {shape}")
    assert findings(option)["log"].partition(", ")[2].startswith(status)
    result = passes(option, SCRIPT, SNAPSHOTS)
    assert result.of_type("LogGuessed")
    assert result.of_type("EntriesAppended")
    assert "the logs are guesses" in result.transcript


def test_a_log_is_trusted_until_it_contradicts_the_interface(lab):
    option = lab("dictator shifted-by-restart")
    result = passes(option, "put x 1\nput x 2\nexpect s2.last_index == 2\nkill 2\nrestart 2\nget x")
    assert [record["event"]["server"] for record in result.of_type("LogGuessed")] == [2]
    assert "no longer trusts its reading of this log" in result.printed(2)[0]


@pytest.mark.parametrize("puts", [2, 3])
def test_a_log_that_the_study_misread_after_snapshots_is_a_guess_from_the_first(puts, lab):
    """The snapshot leaves the log empty, so nothing in this run contradicts the reading."""
    result = passes(lab("dictator no-base"), "put x 1\n" * puts + "wait 600ms", SNAPSHOTS)
    guessed = {record["event"]["server"] for record in result.of_type("LogGuessed")}
    assert guessed == ({1, 2, 3} if puts == 3 else set())


def test_snapshot_is_not_called_if_apply_msg_lacks_the_standard_fields(lab):
    script = "put x 1\n" * 3 + "wait 600ms\nexpect s1.commit == 3 && s1.snapshot == 0"
    passes(lab("dictator", 2020), script, SNAPSHOTS)


@pytest.mark.parametrize(("year", "is_called"), [(2021, True), (2024, False)])
def test_cond_install_snapshot_is_called_only_if_the_tester_mentions_it(year, is_called, lab):
    has_snapshots = "s1.commit == 3 && s1.snapshot == 3 && s2.snapshot == 3"
    script = "put x 1\n" * 3 + f"wait 600ms\nexpect {has_snapshots}"
    result = passes(lab("dictator", year), script, SNAPSHOTS)
    assert result.printed(2) == ["asked to install 3 of term 7"] * is_called


@pytest.mark.parametrize("shape", ["map", "channel"])
def test_a_log_that_is_not_found_is_not_drawn(shape, lab):
    option = lab(f"dictator {shape}")
    assert findings(option)["log"].startswith("not found")
    result = passes(option, SCRIPT, SNAPSHOTS)
    assert "y is 4" in result.transcript
    assert result.of_type("EntriesAppended") == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "shape", [*READ_RIGHTLY, "no-terms", "miscorrected", "no-base", "shifted-by-restart", "map"]
)
def test_no_shape_is_accused_under_crashes_and_lost_messages(shape, lab):
    option = lab(f"dictator {shape}")
    script = "load 20/s\nchaos on kinds kill pause loss duplicate reorder every 300ms\nwait 5s"
    for seed in seeds(range(1, 7), one_in=3):
        result = passes(option, script, f"--snapshot-entries={seed % 3 * 2}", seed=seed)
        assert len(result.of_type("ServerExited")) > 0
