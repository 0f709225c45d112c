"""``raftviz export`` for a lesson: its names, its options and its refusals."""

from pathlib import Path

import pytest

from raftviz.cli.scene_choice import MAX_SCENES
from raftviz.lesson.library import load
from raftviz.lesson.students_copy import students_copy
from tests.raftviz.cli.test_main import raftviz
from tests.support.pdf import (
    bookmarks,
    declared_language,
    needs_poppler,
    needs_typst,
    page_pieces,
    page_texts,
)

pytestmark = needs_typst

PDF = Path("deck.pdf")
FRONT = """+++
format = 7
simulation = 2
title = "Mine"
servers = 3
summary = ["Two of three suffice."]
+++
"""
QUESTION = """
## It succeeds

```toml
id = "write"
leader = 1
scene = ["kill 3"]
task = "Type `:put x 1`."
goal = 'last.outcome == "ok"'
solution = ["put x 1"]
notes = "Ask for a show of hands."

[question]
text = "Is 2*3*4 #1 for $5?"
choices = ["It is 2*3*4", "It is #read(\\"mine.md\\")"]
answer = 1
shuffle = false
verdict = "after-task"
why = "Two servers are a majority."
```

S3 has crashed. <!-- Only for me. -->

---

The header counts the servers.
"""
CHALLENGE = """
## Depose S1

```toml
id = "depose"
leader = 1
task = "Make S2 the leader."
goal = "leader == 2"
moves = []
par = 1
hints = ["A timer helps."]
solution = ["timeout 2"]
```

S1 leads.

---

A higher term deposes it.
"""


def text_step(number):
    return f'\n## Text {number}\n\n```toml\nid = "text-{number}"\n```\n\nIt is quiet.\n'


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write(QUESTION)


def write(*steps):
    Path("mine.md").write_text(FRONT + "".join(steps), encoding="utf-8")


def exported(*arguments):
    result = raftviz("export", *arguments, "--output", str(PDF))
    assert result.exit_code == 0, result.output
    return page_texts(PDF)


def refusal(*arguments):
    result = raftviz("export", "--output", str(PDF), *arguments)
    assert result.exit_code == 2, result.output
    assert [path.name for path in Path().iterdir()] == ["mine.md"]
    return " ".join(result.stderr.split())


@needs_poppler
def test_a_teachers_step_becomes_three_pages():
    marked = QUESTION.replace("leader = 1", 'leader = 1\nmarks = ["status"]')
    Path("mine.md").write_text(FRONT.replace("format = 7", "format = 9") + marked, encoding="utf-8")
    cover, question, verdict, explanation, summary = exported("mine.md")
    assert cover.startswith("Mine")
    assert "S3 has crashed." in question
    assert "Is 2*3*4 #1 for $5?" in question
    assert 'A It is 2*3*4 B It is #read("mine.md")' in question
    assert "Experiment: a client writes x=1." in verdict
    assert "Two servers are a majority." in verdict
    assert "It succeeds 2 of 3 up · ✓ safe" in explanation
    assert "Two of three suffice." in summary
    assert bookmarks(PDF) == [("Is 2*3*4 #1 for $5?", 2), ("Summary", 5)]
    for private in ("show of hands", "Only for me", ":put"):
        assert private not in " ".join(page_texts(PDF))


@needs_poppler
def test_a_teachers_text_keeps_its_sentences_about_keys():
    question = QUESTION.replace("S3 has crashed.", "Time is frozen.")
    question = question.replace("Two servers", "Press `n` to see. Two servers")
    question = question.replace("The header counts", "Operators who press `Ctrl-C` stop")
    write(question, CHALLENGE.replace("the leader.", "the leader; press `:` to type."))
    _, scene, verdict, explanation, challenge, *_ = exported("mine.md")
    assert "Time is frozen." in scene
    assert "Press n to see. Two servers" in verdict
    assert "Operators who press Ctrl-C stop the servers." in explanation
    assert "Make S2 the leader; press : to type." in challenge


@needs_poppler
def test_notes_follow_their_step():
    *_, explanation, notes, _ = exported("mine.md", "--notes")
    assert "The header counts" in explanation
    assert "Notes on step 1 Ask for a show of hands." in notes


@needs_poppler
def test_notes_are_markdown():
    write(QUESTION.replace("Ask for a show of hands.", r"Ask the **class**,\nand wait."))
    *_, notes, _ = exported("mine.md", "--notes")
    assert "Ask the class, and wait." in notes
    assert len({piece.top for piece in page_pieces(PDF)[-2] if piece.size > 10}) == 2


@needs_poppler
def test_a_long_question_stands_above_its_choices():
    asked = "Suppose that one more server crashes. " * 13 + "What then?"
    write(QUESTION.replace("Is 2*3*4 #1 for $5?", asked))
    *_, question, verdict, _ = exported("mine.md", "--scene", "1")
    assert bookmarks(PDF) == [("Question", 1)]
    assert question.startswith("Question")
    assert f"{asked} A It is" in question
    assert asked in verdict


@needs_poppler
def test_code_is_repeated_with_its_question_and_keeps_its_picture():
    code = "\n\n```go\n" + "step()\n" * 5 + "```"
    write(QUESTION.replace("crashed.", f"crashed.{code}\n").replace("servers.\n", f"S1.{code}\n"))
    pages = exported("mine.md")
    assert next(page for page in pages if "B It is" in page).count("step()") == 5
    assert "leader" in next(page for page in pages if "The header counts" in page)


@needs_poppler
def test_a_challenge_among_other_steps_leaves_the_summary():
    write(text_step(1), CHALLENGE)
    assert "Two of three suffice." in exported("mine.md")[-1]


def test_a_lesson_with_another_suffix_is_told_which_it_needs():
    Path("mine.md").rename("mine.markdown")
    result = raftviz("export", "mine.markdown", "--output", str(PDF))
    assert result.exit_code == 2
    assert "whose name must end in .md" in " ".join(result.stderr.split())


@needs_poppler
def test_a_handout_has_a_page_for_each_problem_and_no_answer():
    write(QUESTION, text_step(2), CHALLENGE)
    _, question, challenge = pages = exported("mine.md", "--questions-only")
    assert question.startswith("Is 2*3*4 #1 for $5?")
    assert "S3 has crashed. A It is 2*3*4 B" in question
    assert "S1 leads. Make S2 the leader. 1 action is enough." in challenge
    for answer in (
        "It succeeds",
        "majority",
        "Experiment",
        "timer helps",
        "higher term",
        "suffice",
    ):
        assert answer not in " ".join(pages)


@needs_poppler
def test_scene_selects_steps():
    write(*map(text_step, range(1, 6)))
    assert "no step has the title 'Text'" in refusal("mine.md", "--scene", "Text")
    exported("mine.md", "--scene", "5,text 2")
    assert bookmarks(PDF) == [("Text 2", 1), ("Text 5", 2)]


@needs_poppler
@pytest.mark.slow
def test_the_limit_counts_steps_and_not_pages():
    write(
        *(
            QUESTION.replace("write", f"write-{number}").replace("It succeeds", f"Write {number}")
            for number in range(MAX_SCENES)
        )
    )
    assert len(exported("mine.md")) > 3 * MAX_SCENES


@needs_poppler
@pytest.mark.thorough
def test_a_scenario_keeps_its_name_and_mentions_its_lesson():
    result = raftviz("export", "figure-8", "--scene", "1", "--output", str(PDF))
    assert "For the lesson's slides, export lesson:figure-8." in result.stderr
    asked = "Can S5 become the next leader?"
    assert asked not in page_texts(PDF)[0]
    assert asked in exported("lesson:figure-8", "--scene", "1")[0]


@needs_poppler
@pytest.mark.thorough
def test_a_built_in_lesson_is_exported_by_name_in_a_theme():
    Path("wire").mkdir()
    assert "What does Raft itself do" in exported("wire", "--scene", "5")[0]
    light = {piece.colour for piece in page_pieces(PDF)[0]}
    exported("wire", "--scene", "5", "--theme", "dark")
    assert {piece.colour for piece in page_pieces(PDF)[0]} != light


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ("members --to png", "a lesson is exported as pdf or figure, not png"),
        ("mine.md --to json", "a lesson is exported as pdf or figure, not json"),
        ("members --stops", "--stops does not apply to a lesson"),
        ("members --show logs", "--show does not apply to a lesson"),
        ("members --notes --questions-only", "which --notes would give away"),
        ("figure-8 --notes", "only to a lesson. This is the scenario figure-8. For the lesson's"),
        ("clients --questions-only", "--questions-only applies only to a lesson."),
        ("tour --questions-only", "no question or challenge"),
        ("lesson:member", "did you mean members?"),
        ("week3.q10.v1", "is homework, which has no slides"),
        ("mine.md --output mine.md --to pdf --overwrite", "mine.md"),
    ],
)
def test_what_cannot_be_exported_is_refused_with_the_reason(arguments, reason):
    assert reason in refusal(*arguments.split())


def test_steps_without_a_slide_make_no_blank_pdf():
    step = '## Keys\n```toml\nid = "a"\nlayout = "text"\n```\n<explorer>Press `n`.</explorer>\n'
    Path("mine.md").write_text(FRONT.replace("format = 7", "format = 9") + step, encoding="utf-8")
    assert "only for the explorer" in refusal("mine.md", "--scene", "1")


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ('["kill 3"]', '["save stolen.txt"]', "mine.md, line"),
        ('["kill 3"]', '["restart 3"]', "step 1"),
        ('["put x 1"]', '["kill 2"]', "still does not hold"),
    ],
)
def test_a_broken_lesson_is_refused(old, new, reason):
    write(QUESTION.replace(old, new))
    assert reason in refusal("mine.md")


def test_a_students_copy_is_refused():
    copy = students_copy(FRONT + CHALLENGE, "mine.md", is_graded=True)
    Path("mine.md").write_text(copy, encoding="utf-8")
    assert "export the original" in refusal("mine.md")


def test_a_lesson_is_refused_without_typst(monkeypatch):
    monkeypatch.setattr("raftviz.cli.lesson_deck.has_typst", lambda: False)
    assert "needs the extra `pdf`" in refusal("members")


@needs_poppler
@pytest.mark.thorough
def test_a_handout_of_adapted_questions_keeps_their_credit():
    assert "CC BY 4.0" in " ".join(exported("lesson:quiz", "--questions-only"))


@needs_poppler
@pytest.mark.thorough_variants
@pytest.mark.parametrize("options", [("--scene", "2"), ("--scene", "6", "--questions-only")])
def test_an_excerpt_of_adapted_questions_keeps_their_credit(options):
    assert "CC BY 4.0" in " ".join(exported("lesson:quiz", *options))


def test_each_adapted_question_has_its_credit():
    assert all("CC BY 4.0" in step.narrative for step in load("quiz").steps)


@pytest.mark.parametrize(
    ("text", "cause"),
    [("\n", "the file is empty"), ("---\ntitle: Mine\n---\n\n## A\n", "front matter is YAML")],
)
def test_markdown_that_is_meant_as_a_lesson_gets_no_advice_on_logs(text, cause):
    Path("mine.md").write_text(text)
    message = refusal("mine.md")
    assert f"{cause}; a lesson begins with front matter in TOML" in message
    assert "log" not in message


def test_other_markdown_may_be_a_lesson_or_logs():
    Path("mine.md").write_text("S1 leads.\n")
    assert "neither a lesson (a lesson begins with" in refusal("mine.md")
    Path("mine.md").write_text("---\na: 1 3\nb: 2 3\nc: 1\n")
    assert raftviz("export", "mine.md", "--output", str(PDF)).exit_code == 0


def test_a_lesson_gives_its_language_to_the_pdf():
    front = FRONT.replace("format = 7", 'format = 9\nlanguage = "de-CH"')
    Path("mine.md").write_text(front + text_step(1), encoding="utf-8")
    assert raftviz("export", "mine.md", "--output", str(PDF)).exit_code == 0
    assert declared_language(PDF.read_bytes()) == "de-CH"
