"""What a page's address asks for: ``?lesson=figure-8``, ``?play=split-vote``, ``?seed=7``.

All else that ``raftviz run`` has as an option can stand there, too, in the same words. ``do`` has
commands, a line each: the page opens where they have led. ``?replay=run.raftviz`` opens a recording
that lies beside the page. ``step=3`` opens a lesson at its third step, a story after three lines,
and a recording at its third event. Other names are passed over: sites add their own to links.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from urllib.parse import parse_qsl, quote, urlencode

from raft.printable import printable
from raftviz.api.options import SLOW_MOTION, LabOptions
from raftviz.model.simulation import UNSTATED_VERSION

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.script.walkthrough import Walkthrough

MAX_SHOWN = 200
MAX_ADDRESS = 2 * 1024 * 1024
"""Characters of a link. Chromium opens none that is longer."""
MAX_PARAMETERS = 200
MAX_LESSON_NAME = 60
"""Characters. In UTF-8 and with its suffix, the name still fits a file system's limit."""
FILE = re.compile(r"\w[\w.-]*")
STEP = re.compile(r"[0-9]{1,9}")


class AddressError(Exception):
    """An address that asks for what is not there. The message says what, safe to print."""


@dataclass(frozen=True, slots=True)
class PageRequest:
    """What a page starts with."""

    options: LabOptions
    guide: Lesson | Walkthrough | None = None
    commands: str = ""
    """What has been done already when the page opens."""
    recording: str = ""
    """The file with the run that is shown."""
    step: int = 0
    """Where to be in the lesson, the story or the recording; 0: as usual."""
    unknown: tuple[str, ...] = ()
    """The names in the address that mean nothing."""


def parse_link(address: str) -> PageRequest:
    """Read the part of an address from the question mark on. Raises AddressError."""
    asked = _parameters(address)
    step = asked.pop("step", "0")
    if not STEP.fullmatch(step):
        raise AddressError(f"{printable(step, 40)!r} is not a step; expected a whole number")
    if recording := asked.get("replay"):
        if not FILE.fullmatch(recording):
            raise AddressError("a recording lies beside the page: its name has no folder")
        return PageRequest(LabOptions(in_process=True), recording=recording, step=int(step))
    commands = asked.pop("do", "")
    unknown = tuple(name for name in asked if not _is_known(name))
    options, told = _opened({name: asked[name] for name in asked if name not in unknown})
    return PageRequest(options, told, commands, step=int(step), unknown=unknown)


def at_step(address: str, step: int, lesson: str = "") -> str:
    """Return what leads to a step of what an address has opened, or of another ``lesson``."""
    asked = _parameters(address)
    if lesson and asked.get("lesson") != lesson:
        asked = {"lesson": lesson}
    if "seed" in asked:
        asked.setdefault("simulation", str(UNSTATED_VERSION))
    kept = {name: asked[name] for name in asked if name == "replay" or _is_known(name)}
    return "?" + urlencode({**kept, "step": step} if step else kept, quote_via=quote)


def _parameters(address: str) -> dict[str, str]:
    """Return the parameters of a link by name. Raises AddressError beyond the limits."""
    if len(address) > MAX_ADDRESS:
        raise AddressError(
            f"the link has {len(address):,} characters; the limit is {MAX_ADDRESS:,}"
        )
    if (count := address.count("&") + 1) > MAX_PARAMETERS:
        raise AddressError(f"the link has {count:,} parameters; the limit is {MAX_PARAMETERS}")
    return dict(parse_qsl(address.removeprefix("?"), keep_blank_values=True))


def _is_known(name: str) -> bool:
    """Tell whether a name says what is opened, or is an option of a laboratory."""
    if name in ("lesson", "play"):
        return True
    from raftviz.api.flags import is_lab_option  # slow to import

    return is_lab_option(f"--{name}")


def _opened(asked: dict[str, str]) -> tuple[LabOptions, Lesson | Walkthrough | None]:
    lesson, story = asked.pop("lesson", None), asked.pop("play", None)
    if not asked and story is None:
        options = LabOptions(rate=SLOW_MOTION, in_process=True)
        return (options, None) if lesson is None else _lesson(options, lesson)
    return _with_options(asked, lesson, story)


def _lesson(options: LabOptions, name: str, rate: float | None = None) -> tuple[LabOptions, Lesson]:
    from raftviz.lesson import LessonError
    from raftviz.lesson.options import with_lesson

    if len(name) > MAX_LESSON_NAME:
        raise AddressError(f"the lesson's name is over the limit of {MAX_LESSON_NAME} characters")
    try:
        return with_lesson(options, name, rate)
    except LessonError as error:
        raise AddressError(printable(str(error), MAX_SHOWN)) from None


def _with_options(
    asked: dict[str, str], lesson: str | None, story: str | None
) -> tuple[LabOptions, Lesson | Walkthrough | None]:
    """Parse options as a script's first line is parsed. The parser is slow to import."""
    import click

    from raftviz.api.flags import EffectError, SettingsError, read_settings, resolve_options

    words = [f"--{name}={value}" if value else f"--{name}" for name, value in asked.items()]
    try:
        settings = read_settings(words) | {"in_process": True}
        if story is not None:
            return _story(story, settings)
        options = resolve_options(settings, on_screen=True)
    except EffectError as error:
        reason = f"{error.flag} needs a computer of your own: this is a web page"
        raise AddressError(reason) from None
    except (SettingsError, click.UsageError) as error:
        raise AddressError(printable(str(error), MAX_SHOWN)) from None
    return (options, None) if lesson is None else _lesson(options, lesson, settings.get("rate"))


def _story(name: str, settings: dict[str, Any]) -> tuple[LabOptions, Walkthrough]:
    from raftviz.scenarios import names
    from raftviz.script.loader import load_script
    from raftviz.script.parser import ScriptError
    from raftviz.script.walkthrough import parse_walkthrough

    if name not in names():
        known = ", ".join(names())
        raise AddressError(f"there is no story {printable(name, 40)!r}; there are {known}")
    try:
        script = load_script(name, settings, on_screen=True)
    except ScriptError as error:
        wrong = error.problems[0]
        why = f"{name}, line {wrong.line}: {wrong.reason}"
        raise AddressError(printable(why, MAX_SHOWN)) from None
    return script.options, parse_walkthrough(script.text, script.lines)
