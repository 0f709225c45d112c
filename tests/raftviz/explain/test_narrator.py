"""Narration runs no faster than speech, and never far behind the cluster."""

import asyncio
from itertools import pairwise

import pytest

from raftviz.api.options import LabOptions
from raftviz.cli.attach import narrate
from raftviz.explain.narrator import WORDS_PER_SECOND, Narrator
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import ServerExited, StepTaught, Verdict
from tests.support.fake_lab import Stream, cluster


@pytest.mark.thorough
def test_narration_keeps_the_pace_of_speech_under_load():
    said = []

    async def main(lab):
        clock = asyncio.get_running_loop().time  # unlike the lab's, it runs on in a freeze
        telling = asyncio.create_task(narrate(lab, lambda text: said.append((clock(), text))))
        await lab.command("timeout 1\nload 50/s\nwait 1s\nkill 1\nwait 1s\nfreeze")
        await asyncio.wait({telling}, timeout=60)  # not a deadline: simulated time
        telling.cancel()

    asyncio.run(run_batch(LabOptions(servers=3, seed=1, in_process=True), main))
    sentences = [text for _, text in said]
    assert sentences[0].startswith("3 of 3 servers are alive, and there is no leader")
    assert "S1 crashed: killed" in sentences
    assert "more skipped. Now 2 of 3 servers are alive" in sentences[-2]
    assert sentences[-1].startswith("S1. index ")
    assert len(sentences) < 10
    for (then, text), (now, _) in pairwise(said):
        assert round(now - then, 6) >= len(text.split()) / WORDS_PER_SECOND


def test_the_set_up_of_a_scene_is_not_narrated():
    narrator, stream = Narrator(), Stream()

    def told(*payloads):
        for event in stream.events(*payloads):
            narrator.on_event(event)
        return list(iter(narrator.next_sentence, None))

    step, crash = (
        StepTaught("A lesson", "step 1", ""),
        ServerExited(1, 0, "killed", True, status=-9),
    )
    (state,) = told(*cluster(3), crash, step)
    assert state.startswith("2 of 3 servers are alive")
    assert told(*cluster(3)) == told(crash) == []
    assert told(step) == [state]
    assert told(ServerExited(2, 0, "killed", True, status=-9)) == ["S2 crashed: killed"]


def test_a_verdict_is_never_left_out():
    narrator, deaths = (
        Narrator(),
        [ServerExited(n, 0, "killed", True, status=-9) for n in range(1, 10)],
    )
    for event in Stream().events(*cluster(9), Verdict("Election Safety", "§5.2", "two"), *deaths):
        narrator.on_event(event)
    assert "Election Safety is violated: two (section 5.2)" in iter(narrator.next_sentence, None)
