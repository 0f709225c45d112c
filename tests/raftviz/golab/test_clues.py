"""A verdict leads back to the line at which the student's code went wrong."""

import json
import re

import pytest

from raft.system import shell
from raftviz.diagnosis.source_lines import ActAtIndex, LogAct, SourceLines
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings, passes, run
from tests.raftviz.golab.test_verdicts import THREE_PUTS, violation
from tests.raftviz.golab.trees import edit, place, write_tree

pytestmark = pytest.mark.thorough

RESTART = "wait 50ms\nkill 2\nrestart 2\nwait 5ms"


@pytest.mark.parametrize(
    ("bug", "clue"),
    [
        ("saves-nothing", f"{place('adopted')} (Adopt), and no persist() followed"),
        ("swaps", "rf.votedFor as 3 instead of 0, although persist() had run at"),
        ("swaps", "the two have changed places"),
        ("overwrites", f"{place('decode')} (readPersist), and then did not assign it or overwrote"),
        ("never-reads", "no Decode of labgob ran in Make"),
        ("never-reads changes-after-saving", "as 0 instead of 3, although persist() had run"),
        ("omits-term", "(readPersist) yielded 3"),
        ("omits-term-beside-slice", "(readPersist) yielded 3"),
        ("lower-case", "the field currentTerm is lower-case, so labgob does not save it"),
        ("decodes-text", "(readPersist) failed: gob"),
    ],
)
def test_a_lost_term_is_traced_to_saving_or_to_reading(bug, clue, lab):
    text = violation(run(lab(f"keeper {bug}"), RESTART))
    assert text.startswith("Stable Storage is violated: S2 restarts in term 0")
    assert clue in text


def clues(result):
    """Return the advice that names a server. The general advice names none."""
    advice = (record["event"]["text"] for record in result.of_type("AdviceOffered"))
    return [text for text in advice if text.startswith("in S")]


def test_a_faithful_restart_yields_no_clue(lab):
    assert clues(passes(lab("keeper"), RESTART)) == []


@pytest.mark.parametrize(
    "variant",
    ["matches", "resets-vote", "leads resets-vote overwrites-vote"],
    ids=["supported-match", "vote-that-never-counted", "vote-that-is-overwritten"],
)
def test_a_change_that_explains_no_verdict_yields_no_clue(variant, lab):
    assert clues(run(lab(f"keeper {variant}"), "wait 50ms")) == []


@pytest.mark.parametrize(
    ("variant", "script", "name", "members"),
    [
        ("leads resets-vote", "", "One Vote a Term", {"term": 3, "fields": ["votedFor"]}),
        ("overmatches", "", "Majority of Copies", {"term": 3, "fields": ["matchIndex"]}),
        ("applies-covered", "", "State Machine Safety", {"index": 1}),
        ("saves-nothing", RESTART, "Stable Storage", {"term": 3, "lines": [place("adopted")]}),
    ],
)
def test_a_clue_states_what_it_is_about(variant, script, name, members, lab, said):
    run(lab(f"keeper {variant}"), script or "wait 50ms")
    (clue,) = (body for body in said("advice") if name in body["advice"])
    assert members.items() <= clue.items()


def test_a_faithful_restart_withdraws_the_clue_of_an_earlier_one(lab, said):
    run(lab("keeper saves-nothing"), "isolate 1\nwait 15ms" + "\nkill 1\nrestart 1\nwait 1ms" * 2)
    texts = [body["advice"]["Stable Storage"] for body in said("advice")]
    assert [bool(text) for text in texts] == [True, False]


def test_only_the_first_index_out_of_order_is_reported(lab, said):
    text = violation(run(lab("keeper jumps"), "wait 50ms"))
    assert "expects 3: the same goroutine sent the previous command, of index 2" in text
    (reported,) = said("violation")
    assert (reported["index"], reported["lines"]) == (4, [place("jump")])


@pytest.mark.parametrize(
    ("bug", "failure"),
    [("skips-after-fall", "sends CommandIndex 9"), ("overruns-elsewhere", "out of range [300]")],
)
def test_a_fall_of_last_applied_explains_no_other_index(bug, failure, lab):
    transcript = run(lab(f"keeper {bug}"), "wait 50ms").transcript
    assert failure in transcript
    assert "rf.lastApplied went" not in transcript


def test_a_save_that_erases_snapshots_is_one_warning_at_its_own_line(lab, said):
    run(lab("keeper erases-twice"), "wait 200ms")
    (warning,) = said("warning")
    assert warning["kind"] == "lost-snapshot"
    assert warning["lines"] == [place("call Save")]


@pytest.mark.parametrize(
    ("bug", "clue"),
    [
        (
            "leads resets-vote",
            f"votedFor went from 0 to -1 .*{place('reset vote')} .* within term 3",
        ),
        ("keeps-match", r"rf.matchIndex\[1\] \(for S2\) is still 1 from term 3"),
        ("trusts-old-reply", "from 0 to 1 .* on the reply to a request of the earlier term 3"),
        ("applies-covered", "applyCh got index 1.*, which the snapshot of index 4 covers"),
        ("overmatches", "from 0 to 2 .* on the reply to a request whose entries ended at 1"),
    ],
)
def test_a_wrong_change_is_offered_as_a_clue_for_a_later_verdict(bug, clue, lab):
    (offered,) = clues(run(lab(f"keeper {bug}"), "wait 50ms"))
    assert re.search(clue, offered)


@pytest.mark.parametrize(
    ("bug", "report"),
    [
        ("lowers-term", f"Rising Terms .*rf.currentTerm went from 3 to 2 .*{place('lower term')}"),
        ("prints-fall", f"from 3 to 2 at or before {place('print fall')}"),
        ("rewinds", "panic at .* out of range.*; before that: rf.lastApplied went from 4 to 2"),
        ("saves-older", f"{place('save older')} .* of index 4 by the older one of index 2"),
        ("rolls-back", f"warning: S1 moves the service backwards.* {place('roll back')}"),
        ("mislabels", f"its data is that of index 2: .* saved at {place('mislabel')}"),
        ("sends-nothing", "sends 0 bytes .*: the Persister has the snapshot of that index"),
        ("overtakes", "expects 5: just before, it sent the snapshot of index 4"),
    ],
)
def test_a_report_ends_with_what_went_back(bug, report, lab):
    result = run(lab(f"keeper {bug}"), "wait 50ms", "--snapshot-entries=2")
    assert re.search(report, result.transcript), result.transcript


def test_the_headline_of_a_panic_has_the_whole_clue(lab):
    lines = run(lab("keeper rewinds"), "wait 50ms").transcript.splitlines()
    printed = next(line for line in lines if "before the panic: " in line)
    headline = next(line for line in lines if "exited unexpectedly" in line)
    assert headline.endswith(printed.partition("before the panic: ")[2])


def test_the_save_that_erases_a_snapshot_is_named(lab):
    script = "put x 1\nput x 2\nwait 600ms\nput x 3\nwait 600ms\nkill 2\nrestart 2\nwait 600ms"
    text = violation(run(lab("dictator erases-snapshot"), script, "--snapshot-entries=2"))
    assert f"{place('save')} (publish) erased the snapshot of index 2" in text


def test_start_must_return_the_index_on_apply_ch(lab):
    text = violation(run(lab("dictator ignores-offset"), THREE_PUTS, "--snapshot-entries=2"))
    assert "S1 returned index 1 from Start()" in text
    assert "on applyCh at index 3" in text


def test_different_commands_on_apply_ch_do_not_refute_the_reading_of_the_log(lab):
    assert "confirmed" in findings(lab("dictator diverges-always dummy"))["log"]


def test_a_panic_without_a_snapshot_gets_no_clue_about_one(lab):
    result = run(lab("keeper counts-from-zero"), "wait 50ms")
    assert "index out of range [-1]" in result.transcript
    assert "before that" not in result.transcript


@pytest.mark.parametrize(("bug", "server"), [("diverges", 2), ("leader-diverges", 1)])
def test_the_server_whose_command_contradicts_start_is_named(bug, server, lab):
    text = violation(run(lab(f"dictator {bug}"), THREE_PUTS))
    assert re.search(rf"in S{server}, applyCh got .* at index 2, but Start\(\) returned 1", text)
    assert "rf.log has it at index 1" in text


def test_the_snapshot_that_shifts_the_log_is_named(lab):
    offered = clues(run(lab("dictator undertrimmed"), THREE_PUTS, "--snapshot-entries=2"))
    assert re.search(rf"moved by 2 .*{place('snapshot')} .* fell by 1", offered[0])


@pytest.mark.parametrize("shape", ["dummy", "no-dummy", "indexed", "from-zero", "no-base"])
def test_a_log_that_is_trimmed_rightly_yields_no_clue(shape, lab):
    script = f"{THREE_PUTS}\n{RESTART}\n{THREE_PUTS}"
    assert clues(passes(lab(f"dictator {shape}"), script, "--snapshot-entries=2")) == []


def test_a_panic_in_the_study_is_reported_and_an_empty_persister_is_not_accused(lab, monkeypatch):
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    result = raftviz("seeds", "1", "--jobs=1", lab("keeper rewinds saves-nothing"))
    assert result.exit_code == 1
    assert "ended early: panic at" in result.stderr
    assert "Stable Storage" not in result.stderr


def test_a_lab_fails_if_only_the_study_panics(lab):
    result = raftviz("seeds", "1", "--jobs=1", "--safety-only", lab("panics-in-study"))
    assert result.exit_code == 1
    assert "but the lab fails: " in result.stderr


def test_a_snapshot_from_a_later_term_than_the_servers_ends_the_trust(lab):
    result = run(lab("dictator stays-behind"), THREE_PUTS, "--snapshot-entries=2")
    assert any("from term 7, but is still in term 6" in line for line in result.printed(2))


def test_a_verdict_on_a_deletion_ends_with_its_line(lab):
    script = "put x 1\nwait 600ms\nput provoke 2\nwait 600ms"
    text = violation(run(lab("dictator deletes"), script))
    assert re.search(rf"; S1 deleted entries at or before .* from {place('start')} ", text), text


def test_commits_and_snapshots_have_lines_and_a_snapshot_is_no_deletion(lab, monkeypatch):
    named = {}
    monkeypatch.setattr(SourceLines, "add", lambda _, act, line: named.update({act: line}))
    passes(lab("dictator dummy"), THREE_PUTS, "--snapshot-entries=2")
    assert {key.act for key in named} == {LogAct.COMMIT, LogAct.SNAPSHOT}
    assert named[ActAtIndex(1, LogAct.SNAPSHOT, 2)].startswith(place("save"))
    assert named[ActAtIndex(1, LogAct.COMMIT, 3)].startswith("dictator.go:")


def test_only_a_follower_that_sends_append_entries_causes_a_warning(lab):
    (warning,) = passes(lab("dictator confirms usurps"), "wait 600ms").of_type("Warned")
    text = warning["event"]["text"]
    assert text.startswith("S2 sends AppendEntries as a follower")
    assert f" at {place('confirm')} " in text


def test_seeds_depose_a_leader_between_its_check_of_the_role_and_its_heartbeat(lab):
    result = raftviz("seeds", "1..5", "--jobs=1", "--safety-only", lab("relocks"))
    assert result.exit_code == 0
    assert "sends AppendEntries as a follower" in result.stderr
    assert result.stderr.endswith("see also the warning above\n")

    arguments = re.search("raftviz play (.*)", result.stderr)[1]
    result = raftviz("run", *shell.split(arguments.replace(" --to-failure", "")))
    assert result.exit_code == 0
    assert "sends AppendEntries as a follower" in result.output


def test_a_seed_that_restarts_no_server_does_not_claim_to_check_persistence(lab):
    result = raftviz("seeds", "5", "--safety-only", "--json", lab())
    assert "persistence (part C)" in result.stderr.splitlines()[-1]
    assert json.loads(result.stdout)["warnings"] == []


def test_seeds_make_a_candidate_time_out_while_it_counts_a_vote(lab, monkeypatch):
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    result = raftviz("seeds", "1..9", "--jobs=1", "--safety-only", lab("tallies-late"))
    assert "Majority of Votes is violated" in result.stderr


def test_a_nil_pointer_is_not_quoted_as_a_number(real_go, tmp_path, monkeypatch):
    raft = write_tree(tmp_path / "tree")
    edit(raft / "elector.go", "type elector struct {", "type elector struct {\nvotedFor *int")
    edit(
        raft / "elector.go",
        "if e.vote = vote;",
        "e.votedFor = &vote.Server\nif e.vote = vote;",
    )
    monkeypatch.setenv("VARIANT", "forgets-vote")
    script = "cut 1 3\ntimeout 3\nwait 25ms\nkill 2\nrestart 2\ntimeout 1\nwait 50ms"
    text = violation(run(f"--go-lab={raft}", script))
    assert "a restart followed the first vote" in text
    assert "rf.votedFor" not in text
