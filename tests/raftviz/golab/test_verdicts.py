"""Bugs at the course's interface are reported in its words, and at the student's lines."""

import json
import re
from pathlib import Path

import pytest

from raft.system import shell
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings, passes, run
from tests.raftviz.golab.trees import edit, place, write_tree

TWO_CANDIDATES = """
    cut 1 3
    timeout 1
    wait 25ms
    kill 2
    restart 2
    timeout 3
    wait 50ms
"""
THREE_PUTS = "put x 1\nput x 2\nput x 3\nwait 600ms"
TWO_ELECTIONS = """
    timeout 1
    wait 100ms
    timeout 2
    wait 100ms
"""
VOTES_ARE_CHECKED = "from the replies to RequestVote"


def votes(result, server):
    """Return the term and the candidate of each vote that a server was seen to grant."""
    cast = (record["event"] for record in result.of_type("VoteCast") if record["source"] == server)
    return [(vote["term"], vote["candidate"]) for vote in cast]


def violation(result):
    """Return the first violation that a failed run has printed."""
    assert result.status == 1, result.transcript
    return re.search(r"  (\w[\w -]+ is violated: .*)", result.transcript)[1]


@pytest.mark.thorough
def test_an_elector_that_persists_is_not_accused(lab):
    passes(lab(), f"{TWO_CANDIDATES}\nexpect leader == 1 && s3.term == 1 && leaders == 1")


@pytest.mark.thorough
def test_a_denial_with_another_field_that_is_true_is_no_vote(lab):
    option = lab("says-ok")
    assert findings(option)["votes"] == VOTES_ARE_CHECKED
    assert votes(passes(option, TWO_CANDIDATES), 2) == [(1, 1)]


@pytest.mark.thorough
def test_a_pre_vote_with_the_current_term_is_no_vote(lab):
    option = lab("asks-first")
    assert findings(option)["votes"] == VOTES_ARE_CHECKED
    assert votes(passes(option, TWO_ELECTIONS), 3) == [(1, 1), (2, 2)]


@pytest.mark.thorough
def test_votes_are_not_checked_if_pre_votes_look_like_them(lab):
    option = lab("asks-first obscurely")
    assert findings(option)["votes"].startswith("not checked")
    assert votes(passes(option, f"{TWO_ELECTIONS}\nexpect leader == 2"), 3) == []


@pytest.mark.thorough
def test_a_candidate_that_gives_up_may_vote_again_in_its_term(lab):
    result = passes(lab("gives-up"), "kill 2\ntimeout 1,3\nwait 50ms\nexpect leaders == 0")
    assert (votes(result, 1), votes(result, 3)) == ([(1, 3)], [(1, 1)])


@pytest.mark.thorough
def test_a_vote_after_the_last_unlock_gets_no_line(lab):
    text = violation(run(lab("unlocks-early"), "timeout 1,3\nwait 50ms"))
    assert "voted for both" in text
    assert "at or before" not in text


def test_a_vote_that_is_not_persisted(lab):
    text = violation(run(lab("forgets-vote"), TWO_CANDIDATES))
    assert text.startswith("One Vote a Term is violated: S2 votes for S1 and S3 in term 1")
    assert re.search(r"; S2 voted at or before elector.go:\d+ \(RequestVote\)", text)
    assert "persist()" in text


@pytest.mark.thorough
def test_a_term_that_is_not_persisted(lab):
    text = violation(run(lab("forgets-term"), TWO_CANDIDATES))
    assert text.startswith("Stable Storage is violated: S2 restarts in term 0")
    assert "persist()" in text


@pytest.mark.thorough
@pytest.mark.parametrize("year", [2020, 2026])
def test_a_gap_on_apply_ch(year, lab):
    text = violation(run(lab("dictator skips", year), THREE_PUTS))
    sent = f"S2 sends CommandIndex 3 on applyCh at {place('send command')} (apply)"
    assert f"{sent}, but the service expects 2" in text


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("variant", "year", "snapshots", "is_rejected"),
    [
        ("repeats", 2026, 5, True),
        ("repeats", 2026, 0, False),
        ("repeats ignores-snapshots", 2026, 5, False),
        ("repeats", 2024, 5, True),
        ("repeats", 2021, 5, False),
    ],
)
def test_a_repeat_on_apply_ch_fails_only_where_the_course_rejects_it(
    variant, year, snapshots, is_rejected, lab
):
    result = run(lab(f"dictator {variant}", year), THREE_PUTS, f"--snapshot-entries={snapshots}")
    if is_rejected:
        act, _, clue = violation(result).partition(", but the service expects 3: ")
        assert f"S2 sends CommandIndex 2 on applyCh at {place('send command')} " in act
        assert clue.startswith("the same goroutine sent the previous command, of index 2")
        assert place("first send") in clue
    else:
        assert result.status == 0, result.transcript


@pytest.mark.thorough
@pytest.mark.parametrize("shape", ["dummy", "map"])
def test_different_commands_at_one_index_need_no_log(shape, lab):
    text = violation(run(lab(f"dictator diverges {shape}"), THREE_PUTS))
    assert re.match(r"State Machine Safety is violated: S2 applied .* at index 2, but S1", text)


@pytest.mark.thorough
def test_a_repeated_index_does_not_hide_a_different_command(lab):
    result = run(lab("dictator repeats-another"), THREE_PUTS, "--snapshot-entries=5")
    assert violation(result).startswith("State Machine Safety is violated: S2 applied")


@pytest.mark.thorough
def test_a_panic_names_the_students_line(lab):
    result = run(lab("panics"), "timeout 1\nwait 20ms")
    assert result.status == 1
    assert f"panic at {place('panic')} (RequestVote): runtime error: index" in result.transcript


@pytest.mark.thorough
@pytest.mark.parametrize("candidates", ["1", "all"], ids=["others-run", "all-hang"])
def test_a_deadlock_names_the_lines_at_which_goroutines_wait(candidates, lab):
    result = run(lab("deadlocks"), f"timeout {candidates}\nwait 12s", servers=2)
    *places, reason = result.printed(2)
    assert result.status == 1
    assert f"S2 has a deadlock: a goroutine took a lock at {place('vote')} " in result.transcript
    assert "and locks it again at" in reason
    assert any(f"(GetState) from {place('deadlock')} (RequestVote)" in line for line in places)


@pytest.mark.thorough
def test_seeds_find_a_race_by_a_stall_and_print_commands_that_work(lab):
    """One of the first seeds finds the race. The others serve if the plans change."""
    option = lab("races")
    result = raftviz("seeds", "17..56", "--servers=3", "--jobs=1", "--json", option)
    assert result.exit_code == 1, result.stderr
    assert "close of closed channel" in result.stderr
    file = Path(json.loads(result.stdout)["failure"]["file"])

    commands = re.findall(r" raftviz ((?:play|seeds) .*)", result.stderr)
    assert [shell.split(command)[-2:] for command in commands] == [option.split("=", 1)] * 2

    replayed = raftviz("run", str(file), option)
    assert replayed.exit_code == 1
    assert f"before Lock at {place('race')} " in replayed.output

    script, stalls = re.subn(r"(?m)^preempt \w+ \d+ms\n", "", file.read_text())
    assert 1 <= stalls <= 2
    assert raftviz("run", "-", option, given=script).exit_code == 0


@pytest.mark.thorough
def test_the_whole_range_is_measured_of_a_timeout_that_each_server_draws_once(lab):
    assert re.match("elections after 300 to 5[05]0 ms", findings(lab("draws-once"))["timeouts"])


def test_a_leader_that_keeps_its_role_in_a_new_term_has_not_voted_for_itself(lab):
    result = run(lab("stays-leader"), TWO_ELECTIONS)
    assert "S1 had asked for no vote in term 2" in violation(result)
    assert votes(result, 1) == [(1, 1), (2, 2)]


@pytest.mark.thorough
def test_no_vote_is_listed_if_those_in_the_replies_are_not_recognised(
    real_go, tmp_path, monkeypatch
):
    raft = write_tree(tmp_path / "tree")
    edit(raft / "elector.go", "VoteGranted", "Aye")
    edit(raft / "elector.go", "Ok", "HasRun")
    monkeypatch.setenv("VARIANT", "forgets-vote")
    option = f"--go-lab={raft}"
    assert findings(option)["votes"] == "not checked: no reply was recognised as a vote"
    result = run(option, TWO_CANDIDATES)
    assert violation(result) == "Election Safety is violated: S1 and S3 both lead term 1 (§5.2)"
    assert result.of_type("VoteCast") == result.of_type("VoteReceived") == []
    monkeypatch.setenv("VARIANT", "")
    (tmp_path / "calm.txt").write_text("wait leader")
    monkeypatch.chdir(tmp_path)
    for command in ("seeds 1 --jobs=1", "check election --jobs=1", "run calm.txt"):
        passed = raftviz(*command.split(), option)
        closing_line = (passed.stdout if "run" in command else passed.stderr).splitlines()[-1]
        assert passed.exit_code == 0, passed.stderr
        assert "not checked: " in closing_line
        assert closing_line.endswith("votes (no reply was recognised as a vote)")


@pytest.mark.thorough
def test_a_saved_state_is_noticed_although_no_leader_is_elected(lab):
    found = findings(lab("never-grants"))
    assert found["part A, elections"] == "no leader was elected"
    assert found["part C, persistence"] == "the Persister has a state"


@pytest.mark.thorough
def test_a_study_that_dies_denies_no_part_that_it_has_not_examined(lab):
    found = findings(lab("exits-at-start"))
    assert found["part A, elections"] == "a leader was elected"
    assert found["part C, persistence"] == "not known"
