"""Sample event streams, mutations that keep them well-formed, and the code that consumes them."""

import enum
from contextlib import suppress
from dataclasses import fields, is_dataclass, replace
from functools import cache
from pathlib import Path

from raft.wire.frames import ServerState
from raftviz.api.lab import RecordingError
from raftviz.diagnosis.checker import Checker
from raftviz.export.comparison import ComparedRun, compare
from raftviz.export.lesson import lesson
from raftviz.export.perfetto import perfetto_trace
from raftviz.export.scenario import scenario
from raftviz.export.shiviz import shiviz_log
from raftviz.model.events import LabStarted, ServerSpawned
from raftviz.model.text.events import describe
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import open_recording, recorded_events
from tests.raftviz.model.program_run import program_run

RECORDINGS = Path(__file__).parents[1] / "compatibility" / "golden" / "recordings"
FOLLOWING = 8
_STATE = LabStarted | ServerSpawned | ServerState
INTEGERS = (0, 1, 2, 3, 4, 5, 99, 2**16, 2**31, 2**32, 2**41, 2**63 - 1000)
REALS = (0.0, -1.0, 5e-324, 1e-12, 0.5, 1e6, 1e15, -1e15, 1e308, -1e308)
STRINGS = ("", " ", "\n", "\x1b[2J", "[b]", "é🙂", "kill", "kill 99", "'", "wait", "x" * 3000)
BYTES = (b"", b"\0", b"\xff" * 9, b"\0" * 64, b"x" * 300)


@cache
def all_events():
    return tuple(recorded_events(open_recording(RECORDINGS / "9a1ba67" / "faults.raftviz")))


@cache
def streams():
    """Return short streams: the state at some moment of a run, and the events that follow it."""
    return [*_excerpts(all_events(), FOLLOWING), *_excerpts(program_run(), 1)]


def _excerpts(events, step):
    view = ClusterView()
    for index, event in enumerate(events):
        view.apply(event)
        if index % step == 0:
            state = [
                state_event
                for state_event in view.as_events()
                if isinstance(state_event.what, _STATE)
            ]
            yield (*state, *events[index + 1 : index + 1 + FOLLOWING])


@cache
def _by_type():
    groups = {}
    for event in (*all_events(), *program_run()):
        groups.setdefault(type(event.what), []).append(event)
    return list(groups.values())


def mutate_events(events, rng):
    """Return a stream after a few changes to fields, or to which events it has and their order."""
    events = list(events)
    for _ in range(rng.choice((1, 1, 2, 3, 6))):
        if not events:
            break
        index = rng.randrange(len(events))
        event, action = events[index], rng.random()
        if action < 0.55:
            events[index] = replace(event, what=_mutated(event.what, rng))
        elif action < 0.65:
            events[index] = _mutated(event, rng)
        elif action < 0.75:
            del events[index]
        else:
            other = rng.choice(rng.choice(_by_type()))
            what = _mutated(other.what, rng) if rng.random() < 0.6 else other.what
            events.insert(index, replace(event, source=other.source, what=what))
    return events


def _mutated(value, rng):
    match value:
        case enum.Enum():
            return rng.choice(list(type(value)))
        case bool():
            return not value
        case int():
            return rng.choice((*INTEGERS, max(value - 1, 0), value + 1))
        case float():
            return rng.choice(REALS)
        case str():
            return rng.choice((*STRINGS, value[: len(value) // 2]))
        case bytes():
            index = rng.randint(0, len(value))
            changed = value[:index] + rng.randbytes(1) + value[index + 1 :]
            return rng.choice((*BYTES, value[:index], changed, changed, changed))
        case (_, *_):
            index = rng.randrange(len(value))
            changed = (*value[:index], _mutated(value[index], rng), *value[index + 1 :])
            return rng.choice(((), value * 2, value[1:], changed, changed, changed))
    if is_dataclass(value) and fields(value):
        name = rng.choice(fields(value)).name
        return replace(value, **{name: _mutated(getattr(value, name), rng)})
    return value


def _check_and_describe(events):
    view, judge = ClusterView(), Checker()
    for event in events:
        judge.apply(event, view)
        yield describe(event, view)
        view.apply(event)
        yield event_json(event, view.broken)
    view.as_events()


def _compare(events):
    return compare(ComparedRun("A", events), ComparedRun("B", streams()[0]))[1]


CONSUMERS = (_check_and_describe, _compare, shiviz_log, perfetto_trace, scenario, lesson)


def consume(events):
    """Pass events that a reader accepted to the view, the checkers, `compare` and the exports."""
    for consumer in CONSUMERS:
        with suppress(RecordingError):
            "".join(consumer(events)).encode()
