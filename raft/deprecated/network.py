"""``Network.cut`` is a method, and also the deprecated name of the set ``Network.cuts``."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, MutableSet
from typing import Any

from raft.core.messages import ServerId

Link = tuple[ServerId, ServerId]


def _cuts(network: Any) -> set[Link]:
    from raft.deprecated.lookup import warn_about

    warn_about("raft.testing.network.Network.cut as a set")
    cuts: set[Link] = network.cuts
    return cuts


class _BoundCut(MutableSet[Link]):
    """The value of ``network.cut``: callable as the method, and usable as the set of cut links."""

    def __init__(self, network: Any, method: Callable[..., None]) -> None:
        self._network = network
        self._method = method

    def __call__(self, one: int, other: int) -> None:
        self._method(self._network, one, other)

    def __contains__(self, link: object) -> bool:
        return link in _cuts(self._network)

    def __iter__(self) -> Iterator[Link]:
        return iter(_cuts(self._network))

    def __len__(self) -> int:
        return len(_cuts(self._network))

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or not hasattr(set, name):
            raise AttributeError(f"Network.cut has no attribute {name!r}")
        return getattr(_cuts(self._network), name)

    def add(self, value: Link) -> None:
        _cuts(self._network).add(value)

    def discard(self, value: Link) -> None:
        _cuts(self._network).discard(value)

    @classmethod
    def _from_iterable(cls, links: Iterable[Any]) -> set[Any]:
        return set(links)


class AlsoTheSetOfCuts:
    """A descriptor that lets the method ``Network.cut`` also act as the set ``Network.cuts``."""

    def __init__(self, method: Callable[..., None]) -> None:
        self._method = method

    def __get__(self, network: object, owner: type) -> Callable[[int, int], None]:
        return self._method if network is None else _BoundCut(network, self._method)

    def __set__(self, network: Any, links: set[Link]) -> None:
        _cuts(network)
        if not isinstance(links, _BoundCut):  # ``cut |= ...`` has changed the set in place
            network.cuts = links
