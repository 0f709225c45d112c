"""No release removes anything from the public surface of an earlier one.

``golden/surface.txt`` lists what each release offered, as found by introspection in
that release's own environment. ``surface_library`` and ``surface_programs`` describe the facts.
Before a release, store its surface with::

    python -m tests.compatibility.surface RELEASE
    python -m tests.compatibility.surface_deprecated

If this test fails, keep the old name working: add a row to ``raft.deprecated.table``.
"""

import re

import pytest

import raft
from raft.deprecated import lookup
from tests.compatibility import surface, surface_deprecated, surface_programs

SEGMENTS = "a tuning default: the releases conflict, and logs of either segment size open"
NO_EFFECT = "it never had an effect in the page; a link with it opens, and reports it as unknown"
PROTOCOL = "users implement this protocol, and Listener accepts either form"

EXCEPTIONS = {
    "5d39f32": {
        "default raft.Wal segment_bytes=4194304": SEGMENTS,
        "default raft.storage.Wal segment_bytes=4194304": SEGMENTS,
        "call raft.transport.PeerLink.flush plain": "instances have it; test_deprecated calls it",
        "optional raft.transport.Handlers.peer_attached preamble": PROTOCOL,
        "param raft.transport.Handlers.peer_attached address": PROTOCOL,
        "param raft.transport.Handlers.peer_attached peer": PROTOCOL,
        "position raft.transport.Handlers.peer_attached 0 peer": PROTOCOL,
        "position raft.transport.Handlers.peer_attached 1 address": PROTOCOL,
    },
    "9a1ba67": {"page comparable": NO_EFFECT, "page json": NO_EFFECT},
}
"""The facts of a release that no longer hold, each with its reason.

Two conflicts show in no list, and 9a1ba67 wins both: reading ``Step.hints`` gives ``Advice``, not
text; and a leader declines a change of members that needs silent servers, unless it is forced.
"""

DEPRECATED_EXCEPTIONS = {
    r"default raft\.testing\.store_mutants\.\w+ segment_bytes=4194304": SEGMENTS,
    r"default .*\.die_with_parent by=<Signals.SIGKILL": "the default, None, stands for SIGKILL",
    r"call raft\.transport\.link\.PeerLink\.flush ": "instances have it; test_deprecated calls it",
    r" raft\.testing\.machine\.Transport\.writelines": "it is inherited from asyncio",
    r" raft\.clock\.SimulatedMachine\.(chance|hurry|run_aside|takes)": (
        "a protocol, whose implementation DeterministicLoop has these members"
    ),
    r" raft\.frames\.Barrier": "only 5d39f32 has barriers, as the notes on upgrading say",
}
"""Patterns for the facts about deprecated names that no longer hold, each with its reason."""

STORED = surface.stored()


@pytest.fixture(scope="module")
def offered():
    return set(surface_programs.facts())


def about(*subjects):
    """Return the facts of 9a1ba67 about some Python names."""
    return {fact for fact in STORED["9a1ba67"] if fact.split()[1].startswith(subjects)}


@pytest.mark.parametrize("release", sorted({*STORED, "5d39f32", "9a1ba67"}))
def test_everything_that_a_release_offered_is_still_there(release, offered):
    assert sorted(surface.broken(STORED[release], offered)) == sorted(EXCEPTIONS.get(release, ()))


def test_lesson_run_gains_no_public_member():
    """Each public member is permanent, and the class already has more than its users need."""
    member = "name raftviz.lesson.LessonRun."
    today = {fact for fact in surface.today() if fact.startswith(member)}
    assert today
    remedy = "make the member private, or move it to an internal class"
    assert today - STORED["9e85b536"] == set(), remedy


def test_deprecated_names_offer_what_they_did_in_every_release():
    _, promised = surface_deprecated.stored()
    broken = surface.broken(promised, set())
    for pattern in DEPRECATED_EXCEPTIONS:
        excused = {fact for fact in broken if re.search(pattern, fact)}
        assert excused, f"the exception {pattern} is needless"
        broken -= excused
    assert sorted(broken) == []


def test_an_inherited_member_that_one_subclass_loses_is_reported(monkeypatch):
    mutant = "raft.testing.mutants.LogNotCompared"
    inherited = f"call {mutant}.quorum plain"
    assert inherited not in surface_deprecated.STORED.read_text(encoding="utf-8")
    _, facts = surface_deprecated.stored()
    promised = {fact for fact in facts if mutant in fact}
    monkeypatch.setattr(surface.library.resolve(mutant), "quorum", None)
    assert inherited in surface.broken(promised, set())


def test_the_stored_facts_cover_every_deprecated_module_and_name():
    covered, _ = surface_deprecated.stored()
    remedy = "run: python -m tests.compatibility.surface_deprecated"
    assert covered == surface_deprecated.old_names(), remedy


def test_a_renamed_parameter_behind_a_deprecated_method_is_reported(monkeypatch):
    loop = "raft.testing.machine.MachineLoop"
    parameter = f"param {loop}.move_to moment"
    promised = {f"name {loop}", parameter, f"required {loop}.move_to moment"}
    assert surface.broken(promised, set()) == set()
    replacement = "raft.deterministic.loop.DeterministicLoop.advance_to"
    monkeypatch.setattr(replacement, lambda self, time=0.0: None)
    assert surface.broken(promised, set()) == {parameter}


def test_a_removed_method_is_reported(monkeypatch):
    monkeypatch.delattr(raft.Core, "lease_read")
    assert "name raft.Core.lease_read" in surface.broken(about("raft.Core"), set())


@pytest.mark.parametrize(
    ("changed", "reported"),
    [
        (lambda self, time: None, "param raft.Core.lease_read now"),
        (lambda self, *, now: None, "position raft.Core.lease_read 0 now"),
        (lambda self, now, margin: None, "optional raft.Core.lease_read margin"),
    ],
)
def test_a_changed_signature_is_reported(monkeypatch, changed, reported):
    monkeypatch.setattr(raft.Core, "lease_read", changed)
    assert reported in surface.broken(about("raft.Core"), set())


def test_an_added_optional_parameter_is_allowed(monkeypatch):
    monkeypatch.setattr(raft.Core, "lease_read", lambda self, now=0.0, margin=0.0: None)
    assert surface.broken(about("raft.Core"), set()) == set()


def test_a_removed_row_of_the_deprecated_table_is_reported(monkeypatch):
    kept = [row for row in lookup.DEPRECATED if row.old != "raft.RefusedError"]
    monkeypatch.setattr(lookup, "DEPRECATED", kept)
    assert surface.broken({"name raft.RefusedError"}, set()) == {"name raft.RefusedError"}


def test_a_removed_key_is_reported(monkeypatch):
    kept = [key for key in surface_programs.KEYS if "k" not in key.keys]
    monkeypatch.setattr(surface_programs, "KEYS", kept)
    keys = {fact for fact in STORED["9a1ba67"] if fact.startswith("key ")}
    assert surface.broken(keys, set(surface_programs.facts())) == {"key KEYS k kill"}


def test_an_unknown_command_or_page_parameter_is_reported():
    promised = {"accepts levitate 3", "page altitude"}
    assert surface.broken(promised, set()) == promised


def test_each_fact_is_stored_once():
    lines = surface.STORED.read_text(encoding="utf-8").splitlines()
    assert len(lines) == len(set(lines))


def test_storing_the_surface_only_adds(monkeypatch, tmp_path):
    monkeypatch.setattr(surface, "STORED", tmp_path / "surface.txt")
    surface.store({**STORED, "next": {"lesson removed"}})
    surface.main(["next"])
    surfaces = surface.stored()
    stored = surfaces.pop("next")
    assert surfaces == STORED
    assert {"lesson removed", "name raft.Member.propose", "cli raft serve --held"} <= stored
    assert "name raft.RefusedError" not in stored
