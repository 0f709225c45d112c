"""Emoji and words of any script pass unchanged through commands, files, links and guests."""

import json
from urllib.parse import quote

from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.commands.clients import Put
from raftviz.commands.language import parse
from raftviz.export.lesson import lesson
from raftviz.export.scenario import scenario
from raftviz.lesson.library import read
from raftviz.lesson.students_copy import students_copy
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.share.commands import GuestCommands
from raftviz.web.address import parse_link
from tests.raftviz.export.test_read_back import run_of
from tests.support.fake_lab import FakeLab
from tests.support.texts import TEXTS, each_text

LESSON = """\
+++
title = "{0}"
servers = 3
+++

## {0}

```toml
scene = ["put w '{0}'"]
task = "{0}"
```

{0}\u200b
"""


@each_text
def test_a_command_is_formatted_saved_and_exported_as_it_reads(text):
    typed = f"put w '{text}'"
    assert parse(typed) == Put(b"w", text.encode())
    assert str(parse(typed)) == typed
    assert typed in scenario(run_of(typed))
    assert typed in "\n".join(lesson(run_of(typed)))


@each_text
def test_a_lesson_and_its_students_copy_keep_their_spelling(text):
    original = LESSON.format(text)
    for source in (original, students_copy(original, "x.md")):
        parsed = read("x", source.encode(), "x.md")
        (step,) = parsed.steps
        assert {parsed.title, step.title, step.task, step.narrative} == {text}
        assert step.scene == (f"put w '{text}'",)


def test_a_joiner_in_a_title_does_not_change_the_id_under_which_progress_is_saved():
    (step,) = read("x", LESSON.format(TEXTS["Persian"]).encode(), "x.md").steps
    assert step.id == "من-میروم"


@each_text
def test_a_walkthrough_keeps_its_captions(text):
    script = f"# A title\n\n# {text}\nput w '{text}'\n"
    walkthrough = parse_walkthrough(script, read_script(script.encode(), 3))
    assert walkthrough.scenes[-1].caption == text


@each_text
def test_a_link_keeps_its_commands(text):
    typed = f"put w '{text}'"
    assert parse_link(f"?do={quote(typed)}").commands == typed


@each_text
async def test_a_guest_may_write_any_language(text):
    lab, guests = FakeLab(), GuestCommands()
    guests.handler = lab.command
    await guests.execute(f"put w '{text}'")
    assert lab.commands == [f"put w '{text}'"]


def test_a_script_prints_its_values_and_its_events_hold_them(tmp_path):
    script = tmp_path / "texts.raft"
    commands = [f"put w '{text}'\nget w" for text in TEXTS.values()]
    script.write_text("\n".join(["wait leader != 0", *commands]), encoding="utf-8")
    run = ["run", str(script), "--in-process", "--servers", "1", "--seed", "1"]
    printed = CliRunner().invoke(main, run).stdout
    events = CliRunner().invoke(main, [*run, "--json"]).stdout
    shown = json.dumps(list(map(json.loads, events.splitlines())), ensure_ascii=False)
    assert [text for text in TEXTS.values() if text not in printed] == []
    assert [text for text in TEXTS.values() if f'"w={text}"' not in shown] == []
