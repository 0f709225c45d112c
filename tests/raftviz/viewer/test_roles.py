"""The timeline's history of roles tells a reported role from a guessed one."""

import pytest

from raft.core.events import Role
from raftviz.model import events as ev
from raftviz.viewer.roles import RoleHistory
from tests.raftviz.picture.clusters import cluster


@pytest.mark.parametrize("is_guessed", [False, True])
def test_a_change_is_a_guess_only_if_its_servers_role_is(is_guessed):
    view = cluster()
    view.servers[2].is_guessed = is_guessed
    history = RoleHistory()
    history.apply(ev.Event(1, 0.0, 0.0, 2, ev.RoleGuessed(Role.FOLLOWER, 1)), view)
    history.settle(view)
    assert [change.is_guessed for change in history.changes[2]] == [is_guessed]
