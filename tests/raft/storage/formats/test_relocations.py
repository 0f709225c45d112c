"""The record of a relocation, as a reserved id in a configuration."""

from raft.core.membership import Configuration, Reserve
from raft.storage.formats.founding import CONFIRMATION
from raft.storage.formats.relocations import latest_relocation, new_relocation

FIRST = 0x7F4852_0000_FEDCBA
SECOND = 0x7F4852_0001_012345
RELOCATED_TWICE = Configuration((1, 2, 3)).after(map(Reserve, [CONFIRMATION, FIRST, SECOND]))


def test_the_latest_stored_relocation_is_the_one_with_the_highest_count():
    assert latest_relocation(RELOCATED_TWICE) == SECOND


def test_the_stored_form_of_a_new_relocation_is_fixed():
    assert 0x7F4852_0002_000000 <= new_relocation(RELOCATED_TWICE) <= 0x7F4852_0002_FFFFFF
