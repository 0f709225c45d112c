"""The command that describes the servers as text: status."""

from __future__ import annotations

from raft.core.value import value
from raftviz.commands.syntax.spec import CommandSpec, alone
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits


@value
class ShowStatus:
    """``status``: list the servers' roles, terms and logs."""

    traits = Traits(
        purpose=Purpose.INSPECT,
        access=Access.USER,
        is_public=True,
        needs=(),
        adds=NOTHING,
        concerns_faults=False,
        may_be_pending=False,
    )

    def __str__(self) -> str:
        return "status"


SPECS: tuple[CommandSpec[ShowStatus], ...] = (
    CommandSpec(
        "status",
        "list each server's role, term and newest log entries",
        "status",
        alone(ShowStatus),
    ),
)
