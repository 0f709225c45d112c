"""A version of the question generator never changes, because hand-ins are graded with it.

To pin a new version, run ``python -m tests.compatibility.test_questions``.
Releases cc7e194c, bfd5c950 and 6cd2897f write the file of version 1.
"""

import hashlib
import json
from pathlib import Path

import pytest

from raftviz.exam import reachability
from raftviz.exam.logs import format_logs
from raftviz.exam.questions import GENERATOR_VERSION, generate

GOLDEN = Path(__file__).parent / "golden" / "questions"
VERSIONS = range(1, GENERATOR_VERSION + 1)
ADVICE = "Students' hand-ins depend on these questions: add a version instead of changing this one."


def graded_parts(seed, count, version):
    return [
        [
            question.kind,
            format_logs(question.logs),
            question.text,
            list(question.choices),
            question.answer,
        ]
        for question in generate(seed, count, version)
    ]


def examples(version):
    return {seed: graded_parts(seed, 6, version) for seed in ("7", "Zoë 42")}


def digest(version):
    """Return a hash of enough questions to include every position and variant of each kind."""
    return hashlib.sha256(json.dumps(graded_parts("many", 360, version)).encode()).hexdigest()


def golden(version):
    return json.loads((GOLDEN / f"{version}.json").read_text(encoding="utf-8"))


@pytest.mark.parametrize("version", VERSIONS)
def test_a_version_keeps_its_examples(version):
    assert examples(version) == golden(version)["examples"], ADVICE


@pytest.mark.slow
@pytest.mark.parametrize("version", VERSIONS)
def test_a_version_keeps_its_questions_with_a_fraction_of_the_search_budget(version, monkeypatch):
    monkeypatch.setattr(reachability, "BUDGET", reachability.BUDGET // 30)
    assert digest(version) == golden(version)["digest"], ADVICE


if __name__ == "__main__":
    pinned = {"digest": digest(GENERATOR_VERSION), "examples": examples(GENERATOR_VERSION)}
    with (GOLDEN / f"{GENERATOR_VERSION}.json").open("x", encoding="utf-8", newline="\n") as file:
        file.write(json.dumps(pinned, indent=1) + "\n")
