"""The partition that the user is arranging, before it is applied."""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.view import ClusterView

Sides = tuple[tuple[ServerId, ...], ...]


@value
class PendingSplit:
    """The sides of a partition. One may be empty, so that a server can move back to it."""

    sides: Sides

    @classmethod
    def around_leader(cls, view: ClusterView) -> PendingSplit:
        """Propose the largest minority that contains the leader. The view must have a server.

        Servers that are down join it first, so that the majority can elect another leader. Next
        are those whose cards already sit on the minority's side of the ring.
        """
        leader = view.leader or min(view.servers)
        members = view.configuration.voters or tuple(view.servers)
        voters = [server for server in view.servers if server in members]
        others = [server for server in voters if server != leader]
        minority_size = max((len(voters) - 1) // 2, 1)
        seated = _seated_on_side(sorted(view.servers), minority_size)

        def rank(server: ServerId) -> tuple[bool, bool, int]:
            distance = abs(server - leader)  # a distant partner leaves the leader the nearer seat
            return view.servers[server].process.is_running, server not in seated, -distance

        others.sort(key=rank)
        minority = tuple(sorted([leader, *others][:minority_size]))
        majority = tuple(server for server in view.servers if server not in minority)
        return cls(tuple(sorted([minority, majority])))

    @property
    def groups(self) -> Sides:
        """The sides that have a server."""
        return tuple(side for side in self.sides if side)

    @property
    def servers(self) -> set[ServerId]:
        return {server for side in self.sides for server in side}

    @property
    def command(self) -> str:
        """The command that applies the split. A single side ends the partition."""
        if len(self.groups) == 1:
            return "heal all"
        return "partition " + " | ".join(" ".join(map(str, side)) for side in self.groups)

    def moved(self, server: ServerId) -> PendingSplit:
        """Return the split with a server on the next side. An unknown server changes nothing."""
        sides = [set(side) for side in self.sides]
        for index, side in enumerate(self.sides):
            if server in side:
                sides[index].remove(server)
                sides[(index + 1) % len(sides)].add(server)
        return PendingSplit(tuple(tuple(sorted(side)) for side in sides))


def _seated_on_side(ring: list[ServerId], side_size: int) -> list[ServerId]:
    """Return the servers in the seats that a side takes, given all clockwise from the top.

    A side with an even number of servers sits at the bottom, and any other around the top card.
    """
    middle = (len(ring) + 1) // 2 if side_size % 2 == 0 else 0
    first = middle - side_size // 2
    return [ring[seat] for seat in range(first, first + side_size)]
