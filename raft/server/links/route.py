"""The addresses at which one peer is dialed, and their order. No IO.

A peer has an *assigned* address, from this server's settings or else from the configuration, and
an *announced* one, from its own Preamble. If they differ, either the assigned address is a relay
(a proxy, a tunnel), or the peer has moved. Only a connection shows which:

=========================================  ======================================================
the assigned address                       dialed
=========================================  ======================================================
has not answered yet                       first; then the announced address
has answered                               alone, until the peer announces a different address
is one that the peer itself has announced  after the announced address
=========================================  ======================================================

An address also counts as announced if it resolved to the same socket as the announced one while it
answered. So a peer that keeps its DNS name is followed, and cutting a relay cuts the link.

A server that answers must authenticate, but so can the original of a copied cluster. That is why
the address in the configuration is not always dialed (``raft.security.standing``).
"""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(slots=True)
class Route:
    """What this server knows about the addresses of one peer. An unknown address is empty."""

    given: str = ""
    """The peer's address in this server's own settings."""
    configured: str = ""
    """The peer's address in the cluster's configuration, if that may be dialed."""
    announced: str = ""
    """The address that the peer itself announced in its last handshake."""
    reported: str = ""
    """The peer's address according to another server, which named this peer as its leader."""
    _relay: str = ""
    """An address at which the peer answered although it announces another one; empty if none.

    The address is presumably a proxy. While it is set, no other address is dialed, so that the
    proxy is not bypassed.
    """
    _direct: set[str] = field(default_factory=set)
    """The addresses from the settings or the configuration at which the peer itself listened.

    They are known not to be proxies, so they do not take precedence over the address that the peer
    announces.
    """

    @property
    def preferred(self) -> str:
        """The address from the settings or configuration if it may be a proxy, else "".

        The link uses this address whenever the peer answers there, so as not to bypass the proxy.
        """
        assigned = self._relay or self.given or self.configured
        return "" if assigned == self.announced or assigned in self._direct else assigned

    @property
    def addresses(self) -> list[str]:
        """The addresses to dial, in order."""
        if self._relay:
            return [self._relay]
        known = (self.preferred, self.announced, self.reported, self.given, self.configured)
        return list(dict.fromkeys(filter(None, known)))

    def configure(self, address: str) -> None:
        """Record the peer's address in the latest configuration."""
        if address != self.configured and not self.announced:
            self._relay = ""  # For a peer that announces nothing, this is the only sign of a move.
        self.configured = address

    def reached(self, address: str) -> None:
        """Record that the peer has authenticated at ``address``."""
        if address == self.preferred:
            self._relay = address

    def resolved(self, alias: str, announced: str) -> None:
        """Record that the assigned address ``alias`` names the same socket as ``announced``."""
        if (alias, announced) == (self._relay, self.announced):
            self._relay = ""
            self._direct.add(alias)

    def announce(self, address: str, connected_at: str) -> bool:
        """Record the address in the peer's Preamble. Return whether the link must be reopened.

        ``connected_at`` is the address of the open connection to the peer, if there is one.
        """
        before, self.announced = self.announced, address
        if address == before:
            return False
        self._relay = self.reported = ""
        if before:
            self._direct = {before, *self._direct} & {self.given, self.configured}
            return True
        if connected_at:
            self.reached(connected_at)
            return False
        return address != (self.given or self.configured)
