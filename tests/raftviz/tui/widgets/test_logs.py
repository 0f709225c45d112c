"""The logs: what differs between servers is in sight, on a small terminal, too."""

from __future__ import annotations

from raftviz.tui.widgets.logs import first_conflict
from tests.fake_lab import cluster, server_state
from tests.raftviz.tui.harness import explorer, lab_of, text_of
from tests.raftviz.tui.scenes import put

FIGURE_7 = (
    (1, 1, 1, 4, 4, 5, 5, 6, 6, 6),
    (1, 1, 1, 4, 4, 5, 5, 6, 6),
    (1, 1, 1, 4),
    (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6),
    (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7),
    (1, 1, 1, 4, 4, 4, 4),
    (1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3),
)


async def rows_of(width: int, common: int = 0) -> list[str]:
    """The logs of Figure 7, behind so many entries that all have."""
    told = cluster(7)
    for server, terms in enumerate(FIGURE_7, 1):
        log = [put(term, "x", str(term)) for term in (1,) * common + terms]
        told.append((server, server_state(server, term=7, log=log)))
    async with explorer(lab_of((0.0, one) for one in told), (width, 30)) as pilot:
        assert first_conflict(list(pilot.app.state.view.servers.values())) == common + 4  # type: ignore[attr-defined]
        return text_of(pilot).split("─logs─")[1].splitlines()[1:]


async def test_what_differs_is_in_sight() -> None:
    index, *rows = await rows_of(100)
    assert index.split() == [str(n) for n in range(1, 13)], "all entries"
    assert rows[6].count("3 x=3") == 5, "with their commands"
    index, *rows = await rows_of(80)
    assert index.split() == ["‹", *(str(n) for n in range(4, 13))], "from the first difference on"
    assert rows[6].count("2 x=2") == 3
    index, *rows = await rows_of(54, common=90)
    assert index.split() == ["‹", *(str(n) for n in range(94, 103))], "not enough for commands"
    assert rows[6].count("2") >= 3
