"""The page's buttons and menus, without a browser."""

from multiprocessing import get_context

import pytest

from raftviz.web.address import parse_link
from raftviz.web.menus import Control
from tests.raftviz.web.test_phone import Phone


def labels(phone):
    groups = phone.shown["menu"]["groups"] if phone.shown["menu"] else {}
    return [control[0] for rows in groups.values() for control, *_ in rows]


def offered(phone):
    """Return the label of the invitation's action."""
    invitation = phone.shown.get("invitation")
    return invitation["action"][0] if invitation else ""


def cause_and_remove_a_fault():
    phone = Phone("?seed=7&rate=1")
    phone.until(lambda: offered(phone) == "Write a value …")
    view = phone.page.explorer.state.view
    phone.page.act("open", "actions")
    phone.until(lambda: {"cut", "replay", "undo"} <= set(labels(phone)))
    phone.page.act("open", "S2")
    phone.until(lambda: "slow disk" in labels(phone))
    assert "currentTerm" in phone.shown["serverState"]
    phone.page.act("choose", "slow disk")
    phone.until(lambda: view.servers[2].host.disk_faults and phone.shown["menu"] is None)
    phone.page.act("run", "faults")
    phone.until(lambda: "remove all faults" in labels(phone))
    phone.page.act("choose", labels(phone)[0])
    phone.until(lambda: view.servers[2].host.disk_faults is None)
    phone.page.act("press", "kill")
    phone.until(lambda: offered(phone).startswith("Restart S"))
    phone.page.act("open", "put")
    phone.until(lambda: "type another …" in labels(phone))
    phone.page.act("run", "cut all")
    phone.until(lambda: any(label == "why stalled" for label, *_ in phone.shown["keys"]))
    phone.page.act("press", "why")
    phone.until(lambda: len(phone.shown["menuNotes"]) > 1 and len(labels(phone)) > 1)
    # Time runs, so a new leader may have been elected before the cut.
    assert phone.shown["menuNotes"][0].startswith(("No leader", "No new leader", "No commit"))
    phone.page.act("choose", labels(phone)[0])
    phone.until(lambda: phone.page.explorer.state.stall is None)


def keys(phone):
    return [name for _, _, name, *_ in phone.shown.get("keys", ())]


def leave_a_walkthrough_by_a_fault():
    phone = Phone("?play=figure-8")
    phone.until(lambda: phone.shown.get("sheet") and phone.shown.get("ready") == 0)
    assert "Press" not in str(phone.shown["sheet"])
    phone.page.act("press", "steps")
    phone.until(lambda: phone.shown["sheet"]["title"] and phone.highlighted == ["next"])
    assert "restart" not in keys(phone)
    phone.page.act("run", "kill 3")
    phone.until(lambda: "has left the script" in str(phone.shown["sheet"]))
    assert phone.highlighted == ["next stop"]
    assert "n returns" not in str(phone.shown["sheet"])
    assert {"restart", "undo"} <= set(keys(phone)[:5])


def select_a_crashed_server():
    phone = Phone("?seed=7&rate=0")

    def disabled():
        in_menu = [row[0] for rows in phone.shown["menu"]["groups"].values() for row in rows]
        controls = map(Control._make, (*phone.shown["keys"], *in_menu))
        return {control.label for control in controls if not control.is_enabled}

    phone.until(lambda: phone.shown.get("ready") == 0)
    phone.page.act("press", "leave")
    phone.page.act("run", "select 2")
    phone.page.act("open", "actions")
    phone.until(lambda: "kill S2" in labels(phone))
    assert disabled() == {"heal", "restart", "undo", "fork here"}
    row = keys(phone)
    phone.page.act("press", "kill")
    phone.page.act("open", "actions")
    phone.until(lambda: phone.shown["menu"] and "kill" in disabled())
    assert disabled() == {"kill", "pause", "time out", "heal", "fork here"}
    assert keys(phone) == row


def open_a_search_result():
    phone = Phone("?seed=7")
    phone.until(lambda: phone.shown.get("ready") == 0)
    phone.page.act("search", "figure 8")
    phone.until(lambda: "search" in phone.shown)
    [group] = phone.shown["search"]["groups"]
    result = next(entry for entry in group["entries"] if entry["source"].startswith("walkthrough"))
    assert "replaces" in result["warning"]
    _, action, argument, *_ = result["control"]
    phone.page.act(action, argument)
    phone.until(lambda: phone.shown["sheet"] and phone.highlighted == ["next"])
    request = parse_link(phone.page.address())
    scene = request.guide.scenes[request.guide.ends.index(request.step)]
    assert scene.title == phone.shown["sheet"]["title"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    "visit",
    [
        cause_and_remove_a_fault,
        leave_a_walkthrough_by_a_fault,
        select_a_crashed_server,
        open_a_search_result,
    ],
)
def test_a_visit(visit):
    """A page never stops its lab, so it gets a process of its own."""
    with get_context("spawn").Pool(1) as pool:
        pool.apply(visit)
