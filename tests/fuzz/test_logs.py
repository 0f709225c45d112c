"""Fuzzes pasted logs: each text is refused in printable words, or read and written back."""

import pytest

from raftviz.exam.logs import LogsError
from raftviz.exam.reading import format_table, read_logs
from tests.fuzz.mutations import fuzz
from tests.raftviz.exam.test_reading import FORMS
from tests.support import sample
from tests.support.cases import slow


def read(data):
    try:
        table = read_logs(data.decode(errors="replace"))
    except LogsError as error:
        shown = [str(error)]
        outcome = "refused"
    else:
        assert read_logs(format_table(table)) == table
        shown = [*table.labels, *table.notes]
        outcome = "read"
    assert all(text.isprintable() for text in shown)
    return outcome


@pytest.mark.thorough_variants
@pytest.mark.parametrize("count", [300, slow(sample.size(200_000, one_in=100))])
def test_mutated_logs_are_refused_or_survive_formatting(count):
    samples = [text.strip().encode() for text, _ in FORMS.values()]
    outcomes = fuzz(read, samples, count)
    print(outcomes)
    assert min(outcomes["refused"], outcomes["read"]) > count / 10
