"""The data directory of an application's ``Member`` keeps its commands, and applies each once.

Releases bfd5c950 and 6cd2897f wrote the directories. A sole founder of the cluster ``golden``, with
the machine ``FileJournal``, proposed ``COMMANDS`` and stopped. In ``bfd5c950-without-snapshot``,
the machine's ``snapshot`` raised an error each time.
"""

import pytest

from raft import Config, Member, ServerConfig, StorageError, Wal
from raft.testing import simulate
from tests.compatibility.member import INITIAL_JOURNAL, FileJournal
from tests.compatibility.test_data_directories import unpack

ADDRESSES = {1: "127.0.0.1:28751"}
COMMANDS = (b"a\n", b"b\n")
JOURNAL = INITIAL_JOURNAL + b"".join(COMMANDS)
EXPOSURE = "applied-without-snapshot"


def moved_directory(name, tmp_path):
    directory = unpack(name, 1, tmp_path / "data")
    (directory / "original-mark").unlink()
    return directory


def journal_after_start(directory, file):
    async def main():
        core = Config(1, (1,), addresses=tuple(ADDRESSES.items()))
        store = Wal(directory, "golden", 1, members=ADDRESSES)
        config = ServerConfig(core, "golden", b"k" * 32)
        async with Member(config, store, FileJournal(file)) as member:
            return await member.read(b"")

    return simulate(main())


@pytest.fixture
def file(tmp_path):
    """The machine's file, as the release left it."""
    path = tmp_path / "journal"
    path.write_bytes(JOURNAL)
    return path


@pytest.mark.parametrize("release", ["bfd5c950", "6cd2897f"])
def test_the_first_snapshot_resets_the_machines_file(release, file, tmp_path):
    assert journal_after_start(moved_directory(f"{release}-member", tmp_path), file) == JOURNAL


def test_commands_without_a_snapshot_are_refused_until_the_file_is_reset(file, tmp_path):
    directory = moved_directory("bfd5c950-without-snapshot", tmp_path)
    with pytest.raises(StorageError, match=EXPOSURE):
        journal_after_start(directory, file)
    assert file.read_bytes() == JOURNAL

    file.write_bytes(INITIAL_JOURNAL)
    (directory / EXPOSURE).unlink()
    assert journal_after_start(directory, file) == JOURNAL
