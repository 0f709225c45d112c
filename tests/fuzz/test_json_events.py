"""No file of JSON events, however damaged, causes a traceback or a hang."""

import io
from functools import cache

import pytest

from raftviz.api.lab import RecordingError
from raftviz.export.json_events import read_json_events
from raftviz.model.text.json import event_json
from tests.fuzz.event_streams import consume, mutate_events, streams
from tests.fuzz.mutations import TEXT, fuzz, replace_json_value
from tests.support import sample
from tests.support.cases import slow


def file_of(events):
    return "".join(f"{event_json(event)}\n" for event in events).encode()


@cache
def samples():
    return [file_of(events) for events in streams()]


def change_a_value(data, rng):
    lines = data.split(b"\n")
    index = rng.randrange(len(lines))
    lines[index] = replace_json_value(lines[index], rng)
    return b"\n".join(lines)


def change_events(_, rng):
    return file_of(mutate_events(rng.choice(streams()), rng))


MUTATIONS = (*TEXT, *[change_a_value] * 8, *[change_events] * 2)


def open_and_use(data):
    try:
        events = list(read_json_events(io.BytesIO(data), "events.jsonl"))
    except RecordingError:
        return "refused"
    consume(events)
    return "opened"


@pytest.mark.parametrize(
    "count", [40, slow(sample.size(200_000, one_in=100))], ids=["brief", "long"]
)
def test_mutated_json_events_are_opened_or_refused(count):
    outcomes = fuzz(open_and_use, samples(), count, MUTATIONS)
    print(outcomes)
    assert min(outcomes["opened"], outcomes["refused"]) > count // 10
