"""The latest release and today's code read each other's file ``disks``, for a downgrade."""

import importlib
from dataclasses import astuple

import pytest

import raft
from raft.storage.formats import known_disks
from tests.random_operator.releases import earlier


def file_of(module):
    """Return what a release knows, and the file to which it has appended each fact."""
    known = module.KnownDisks(mine=7)
    file = bytearray(known.encode())
    known.persist = lambda record, first: file.extend(record)
    known.meet(2, 8)
    known.remember_address(2, "127.0.0.1:7002")
    known.remember_removal(3)
    known.follow_relocation(9)
    for generation in (20, 30):
        known.begin_generation(generation, then=lambda: None)
        known.supersede(2, generation + 1, then=lambda: None)
    return known, bytes(file)


def facts(known):
    return [fact for fact in astuple(known) if not callable(fact)]


@pytest.mark.parametrize("is_downgrade", [True, False], ids=["downgrade", "upgrade"])
def test_the_other_release_reads_every_record(is_downgrade):
    if earlier() is raft:
        pytest.skip("this checkout lacks the latest release")
    released = importlib.import_module(f"{earlier().__name__}.storage.formats.known_disks")
    writer, reader = (known_disks, released) if is_downgrade else (released, known_disks)
    known, appended = file_of(writer)
    for file in (appended, known.encode()):
        assert reader.first_damaged_record(file) is None
        assert facts(reader.decode(file)) == facts(known)
