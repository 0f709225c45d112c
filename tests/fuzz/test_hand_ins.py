"""Fuzzes hand-ins: each is read or refused with a reason, and a refused one is never replaced."""

import zipfile
from io import BytesIO

import pytest

from raft.printable import printable
from raftviz.exam.homework import Assignment, HandIn, HomeworkError
from raftviz.lesson.grading.archive import ArchiveReader
from raftviz.lesson.homework import SavedAnswers, read_hand_in
from tests.fuzz.mutations import JSON, fuzz
from tests.support import sample
from tests.support.cases import slow

WEEK = Assignment("week3", 2, 1)
SAMPLES = [HandIn(WEEK, "zoë", answers).serialize().encode() for answers in ({}, {0: 1, 1: 0})]


@pytest.mark.thorough
@pytest.mark.parametrize("count", [400, slow(sample.size(100_000, one_in=50))])
def test_a_mutated_hand_in_is_read_or_refused(count, tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "zoë"), tmp_path)

    def read(data):
        answers.path.write_bytes(data)
        try:
            hand_in = read_hand_in(answers.path, WEEK)
        except HomeworkError as error:
            reason = str(error)
        else:
            assert HandIn.parse(hand_in.serialize(), WEEK) == hand_in
            for index, choice in hand_in.answers.items():
                assert 0 <= choice < len(hand_in.questions[index].choices)
            return "read"
        assert reason == printable(reason, 200)
        if data:
            with pytest.raises(HomeworkError):
                answers.save({0: 0})
            assert answers.path.read_bytes() == data
        return "refused"

    outcomes = fuzz(read, SAMPLES, count, JSON)
    assert min(outcomes["read"], outcomes["refused"]) > count / 25, outcomes


def zipped(method):
    stream = BytesIO()
    with zipfile.ZipFile(stream, "w") as archive:
        for name, content in zip(("zoë/a.json", "b.json"), SAMPLES, strict=True):
            archive.writestr(zipfile.ZipInfo(name), content, method)
    return stream.getvalue()


@pytest.mark.parametrize("count", [1000, slow(sample.size(200_000, one_in=50))])
def test_a_mutated_archive_is_read_or_refused(count):
    def read(data):
        submissions = list(ArchiveReader().submissions("all.zip", data))
        assert submissions
        return "refused" if any(submission.problem for submission in submissions) else "read"

    outcomes = fuzz(read, [zipped(zipfile.ZIP_STORED), zipped(zipfile.ZIP_DEFLATED)], count, JSON)
    assert min(outcomes["read"], outcomes["refused"]) > 0, outcomes
