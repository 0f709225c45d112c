"""Where ``<`` and ``>`` stop when one command causes several faults."""

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel


async def test_a_partition_is_one_stop_and_each_command_has_its_own():
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=5, in_process=True))
    try:
        state = ScreenState()
        travel = TimeTravel(state)
        travel.lab = lab
        await lab.command("freeze\npartition 1 | 2,3\ncut 2 3")
        events = await lab.next_events()
        state.live.fold(events)
        travel.add_events(events)
        cut_links = []
        back, forward = travel.previous_mark, travel.next_mark
        for seek in (back, back, back, forward):
            await seek()
            links = state.view.links
            cut_links.append(sum(link.cut for ends, link in links.items() if 0 not in ends))
    finally:
        await lab.close()
    assert cut_links == [6, 4, 4, 6]
