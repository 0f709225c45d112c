"""A child's output is read at once only if nothing else needs the event loop."""

import os
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from raft.system.children.streams import DirectReader
from tests.support.systems import linux_only

pytestmark = linux_only("poll on pipes")


@pytest.fixture
def child():
    """The writing ends of two pipes, our end of its standard error, and a reader."""
    with ExitStack() as stack:

        def pipe():
            ends = zip(os.pipe(), ("rb", "wb"), strict=True)
            return [stack.enter_context(os.fdopen(end, mode, 0)) for end, mode in ends]

        output, stdout = pipe()
        errors, stderr = pipe()
        reader = DirectReader(output, errors)
        yield SimpleNamespace(stdout=stdout, stderr=stderr, errors=errors, reader=reader)


def test_an_answer_is_read_and_a_print_after_it_is_noticed(child):
    child.stdout.write(b"idle")
    assert child.reader.read(0) == b"idle"
    assert child.reader.is_drained()
    child.stderr.write(b"a print")
    assert not child.reader.is_drained()


@pytest.mark.parametrize(
    "disturb",
    [
        pytest.param(lambda child: child.stderr.write(b"a print"), id="a print"),
        pytest.param(lambda child: child.stdout.close(), id="an exit"),
        pytest.param(lambda child: child.errors.close(), id="a closed pipe"),
    ],
)
def test_anything_else_leaves_the_answer_to_the_event_loop(child, disturb):
    child.stdout.write(b"idle")
    disturb(child)
    assert child.reader.read(0) == b""
