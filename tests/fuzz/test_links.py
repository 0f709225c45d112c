"""No page link, however damaged, causes a traceback or a hang."""

from urllib.parse import quote_from_bytes

import pytest

from raftviz.web.address import AddressError, at_step, parse_link
from tests.fuzz.mutations import NUMBERS, TEXT, TOKENS, fuzz
from tests.support import sample
from tests.support.cases import slow

SAMPLES = (
    b"?seed=7&servers=3&pre-vote&check-quorum&one-entry&rate=1/5&utm_source=course",
    b"?delay=5ms&heartbeat=20ms&election-timeout=100ms..200ms&snapshot-entries=10",
    b"?seed=7&broken=vote-twice&do=wait%20until%20400ms%0Akill%20leader%0Afreeze",
    b"?lesson=reads&seed=9&step=2",
    b"?play=split-vote&seed=7&rate=0.5&step=3",
    b"?replay=run.raftviz&step=120",
    b"?in-process&json&comparable&rate=max&servers=101",
)
PARAMETERS = [pair for link in SAMPLES for pair in link[1:].split(b"&")]


def add_parameter(data, rng):
    return data + b"&" + rng.choice(PARAMETERS)


def replace_value(data, rng):
    name = rng.choice(data.removeprefix(b"?").split(b"&")).partition(b"=")[0]
    value = rng.choice((*TOKENS, *NUMBERS)) + rng.choice((b"", b"", b"ms", b"s", b"..1s", b"/0"))
    return data + b"&" + name + b"=" + quote_from_bytes(value).encode()


MUTATIONS = (*TEXT, *[add_parameter, replace_value] * 3)


def open_link(data):
    address = data.decode(errors="replace")
    try:
        parse_link(address)
    except AddressError as error:
        str(error).encode()
        return "refused"
    at_step(address, 1)
    return "opened"


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "count", [150, slow(sample.size(200_000, one_in=100))], ids=["brief", "long"]
)
def test_a_mutated_link_is_opened_or_refused(count, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    outcomes = fuzz(open_link, SAMPLES, count, MUTATIONS)
    print(outcomes)
    assert min(outcomes["opened"], outcomes["refused"]) > count // 10
