"""Fingerprints on a file system without birth times, which reuses inode numbers."""

import os

import pytest

from raft.system import fingerprints
from raft.system.fingerprints import are_of_one_file, fingerprint
from tests.support.systems import linux_only

pytestmark = linux_only("elsewhere, no inode number is reused")


@pytest.fixture
def witness(tmp_path, monkeypatch):
    monkeypatch.setattr(fingerprints, "_birth_time", lambda path: "unknown")
    path = tmp_path / "witness"
    path.touch()
    return path


def with_generation(path, generation, monkeypatch):
    monkeypatch.setattr(fingerprints, "_inode_generation", lambda path: generation)
    return fingerprint(path)


def change_owner(path):
    """Give the file a new ctime, as a copy would have too."""
    os.chown(path, -1, path.stat().st_gid)


def test_a_copy_that_reuses_the_inode_number_is_another_file(witness, monkeypatch):
    earlier = with_generation(witness, "01", monkeypatch)
    change_owner(witness)
    assert not are_of_one_file(earlier, with_generation(witness, "02", monkeypatch))


@pytest.mark.parametrize(
    ("before", "after"),
    [("01", "01"), ("", "01"), ("01", "")],
    ids=["same", "upgrade", "downgrade"],
)
def test_a_change_of_owner_makes_no_copy(before, after, witness, monkeypatch):
    earlier = with_generation(witness, before, monkeypatch)
    change_owner(witness)
    later = with_generation(witness, after, monkeypatch)
    assert are_of_one_file(earlier, later)
    assert set(earlier) & set(later)  # the test of release 0.19


def test_the_file_system_gives_each_use_of_an_inode_another_generation(witness):
    earlier = fingerprint(witness)
    if not fingerprints._inode_generation(witness):
        pytest.skip("this file system has no generations")
    assert are_of_one_file(earlier, fingerprint(witness))
    witness.unlink()
    witness.touch()
    assert not are_of_one_file(earlier, fingerprint(witness))
