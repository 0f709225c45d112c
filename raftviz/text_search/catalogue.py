"""The index of all that ships, which is built once, when it is first needed."""

from __future__ import annotations

import asyncio

from raftviz.text_search.ranking import SearchIndex
from raftviz.text_search.results import SearchResult
from raftviz.text_search.sources import passages

MAX_RESULTS = 12

_index = SearchIndex()
_unread = passages()


async def load() -> None:
    """Build the index, and let other tasks run meanwhile. A cancelled call loses no work."""
    for passage in _unread:
        _index.add([passage])
        await asyncio.sleep(0)  # often, since one key takes many turns of the event loop


def find(query: str, *, with_excerpts: bool = True) -> list[SearchResult]:
    """Return the best results, after building what ``load`` has not."""
    _index.add(_unread)
    return _index.search(query, with_excerpts=with_excerpts)[:MAX_RESULTS]
