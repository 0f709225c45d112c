"""Draws a plan from a seed. It never looks at the screen, so a seed always gives the same plan."""

import math
import re
from random import Random

from raftviz import scenarios
from raftviz.commands.language import complete, try_parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.lesson import library
from tests.random_user import tables
from tests.random_user.plan import Action, Plan
from tests.random_user.tables import ENTER, ESCAPE
from tests.random_user.terminal import INITIAL_SIZE

OPENINGS = ("free play", "lesson", "quiz", "walkthrough")
"""How a session starts. Consecutive seeds take these in turn."""
BURST_LENGTHS = (4, 8, 16)
GAPS = (0, 0, 0, 0.002, 0.01, 0.03)
"""The seconds between the inputs of a burst, from a stalled connection to a key's repeat rate."""
REPEATS = (2, 2, 3, 5, 12)
"""How often a key that is held down arrives."""
COMMON_KEYS = ("kill", "restart")
"""The shortcuts that people press most, which every user therefore presses often."""
COMMON_IN_GUIDES = (*COMMON_KEYS, "next", "next", "back")
"""The same in a lesson. Unless "next" outweighs "back", the user stays near the first step."""
SIZES = ((80, 24), (100, 30), (120, 36), (160, 48))
MAX_COLUMNS, MAX_ROWS = 200, 60
LEFT, RIGHT, DRAG, WHEEL_UP, WHEEL_DOWN = 0, 2, 32, 64, 65
"""The numbers of the mouse's buttons in xterm's reports."""
TEXTS = ("x 1", "x", "vote", "", "日本語 🙂 é", "[bold]x[/", "'", "1 1 2\n1 1\n", "\t", "x" * 300)
"""Text that is no command."""
SERVER = re.compile(r"(?<= )([1-5]|leader)(?= |$)")
SERVERS = ("1", "2", "3", "4", "5", "leader", "all")


def draw(seed, count, *, processes=False):
    """Return a plan of ``count`` actions."""
    user = User(seed)
    arguments = user.opening(OPENINGS[seed % len(OPENINGS)])
    if not processes:
        arguments.append("--in-process")
    bursts = []
    while count:
        bursts.append(user.burst()[:count])
        count -= len(bursts[-1])
    return Plan(arguments, bursts)


def pasted(text):
    return f"\x1b[200~{text}\x1b[201~"


def _press(button, cell):
    column, row = cell
    return f"\x1b[<{button};{column};{row}M"


def _release(button, cell):
    return _press(button, cell).removesuffix("M") + "m"


class User:
    """Draws actions. Each burst has one speed, and one topic for its keys."""

    def __init__(self, seed):
        self._random = Random(seed)
        self._pick = self._random.choice
        self._size = INITIAL_SIZE
        self._is_guided = False
        """Whether the user last asked for a lesson, a quiz or a walkthrough."""
        self._keys = []
        self._key_groups = tables.key_groups()
        self._weights = {
            self._key: 50,
            self._hold: 8,
            self._gesture: 6,
            self._click: 14,
            self._wheel: 3,
            self._drag: 1,
            self._command: 14,
            self._paste: 1,
            self._palette: 0.5,
            self._resize: 1,
            self._visit: 0.5,
            self._escape: 4,
        }
        if self._chance(0.5):
            self._specialize()

    def _specialize(self):
        """Keep only half of the keys of a few topics, and half of the actions (swarm testing).

        A user who does everything seldom gets far in one place, so common faults hide rare ones.
        """
        topics = ["lesson", *self._random.sample(list(self._key_groups), 2)]
        self._key_groups = {topic: self._half_of(self._key_groups[topic]) for topic in topics}
        for kind in self._weights:
            if kind != self._key and self._chance(0.5):
                self._weights[kind] = 0

    def _half_of(self, keys):
        return self._random.sample(keys, math.ceil(len(keys) / 2))

    def _chance(self, probability):
        return self._random.random() < probability

    def opening(self, place):
        """Return the arguments of ``raftviz`` that open one of ``OPENINGS``."""
        self._is_guided = place != "free play"
        seed = str(self._random.randrange(1, 10**6))
        in_class = ["--class"] if self._chance(0.2) else []
        return {
            "free play": ["--seed", seed, "--servers", self._pick("135557")],
            "lesson": ["lesson", self._pick(library.names()), *in_class],
            "quiz": ["quiz", "--seed", seed, *in_class],
            "walkthrough": ["play", self._pick(scenarios.names())],
        }[place]

    def burst(self):
        groups = self._key_groups
        topic = "lesson" if self._is_guided and self._chance(0.4) else self._pick(list(groups))
        self._keys = groups[topic]
        length = self._pick(BURST_LENGTHS)
        kinds = self._random.choices(list(self._weights), list(self._weights.values()), k=length)
        if self._chance(0.7):  # otherwise a dialog or the command line would take most keys
            kinds.insert(0, self._escape)
        gap = self._pick(GAPS)
        return [kind()._replace(gap=gap) for kind in kinds]

    # --- Keys ---

    def _escape(self):
        return Action("key", [ESCAPE])

    def _key(self):
        return self._pressed("key", times=1)

    def _hold(self):
        return self._pressed("held key", times=self._pick(REPEATS))

    def _gesture(self):
        """Press a key that offers choices, move among them, and confirm one."""
        moves = self._random.choices(tables.moving_keys(), k=self._pick(REPEATS))
        return Action("gesture", [self._pick(tables.prompting_keys()), *moves, ENTER])

    def _pressed(self, kind, times):
        """Press a key. If it asks for text, usually give some and leave."""
        other_keys = self._pick(list(self._key_groups.values()))
        key = self._pick(other_keys if self._chance(0.25) else self._keys)
        if self._chance(0.35):
            key = tables.shortcut(self._pick(COMMON_IN_GUIDES if self._is_guided else COMMON_KEYS))
        inputs = [key] * times
        if key in tables.line_keys() and self._chance(0.9):
            inputs += [pasted(self._pick(TEXTS)), self._pick([ENTER, "\t"]), ESCAPE]
        return Action(kind, inputs)

    # --- The mouse and the window ---

    def _cell(self):
        """Return any cell. The last rows, where the buttons are, are the likeliest."""
        columns, rows = self._size
        first_row = max(1, rows - 2) if self._chance(0.25) else 1
        return self._random.randint(1, columns), self._random.randint(first_row, rows)

    def _click(self):
        button = RIGHT if self._chance(0.2) else LEFT
        cell = self._cell()
        times = self._pick([1, 1, 1, 2, 3])
        kind = "click" if button == LEFT else "right click"
        return Action(kind, [_press(button, cell) + _release(button, cell)] * times)

    def _wheel(self):
        notch = _press(self._pick([WHEEL_UP, WHEEL_DOWN]), self._cell())
        return Action("wheel", [notch] * self._pick(REPEATS))

    def _drag(self):
        start, end = self._cell(), self._cell()
        return Action("drag", [_press(LEFT, start), _press(DRAG, end), _release(LEFT, end)])

    def _resize(self):
        any_size = self._random.randint(1, MAX_COLUMNS), self._random.randint(1, MAX_ROWS)
        self._size = self._pick([*SIZES, any_size])
        return Action("resize", [], size=list(self._size))

    # --- Commands ---

    def valid_command(self):
        """Return a command's example, that example for other servers, or a completion."""
        spec = self._pick(tables.COMMANDS)
        example = self._pick(spec.examples)
        retargeted = SERVER.sub(lambda _: self._pick(SERVERS), example)
        completed = self._pick(complete(f"{spec.name} ") or [example])
        text = self._pick([example, retargeted, completed])
        return example if isinstance(try_parse(text), CommandError) else text

    def _command(self):
        """Enter a command. Most are pasted, which costs the explorer far less than typing."""
        text = self.valid_command()
        entered = tables.shortcut("command") + text if self._chance(0.15) else pasted(text)
        return Action("command", [entered + ENTER])

    def _paste(self):
        lines = [self.valid_command(), self.valid_command(), self._pick(TEXTS)]
        self._random.shuffle(lines)
        return Action("paste", [pasted("\n".join(lines)), self._pick([ENTER, ESCAPE])])

    def _palette(self):
        query = self._pick(tables.COMMANDS).name[:3]
        return Action("palette", [tables.shortcut("palette"), query, ENTER])

    def _visit(self):
        """Open another lesson, or return to free play."""
        self._is_guided = self._chance(0.5)
        name = self._pick(library.names()) if self._is_guided else "off"
        return Action("command", [ESCAPE, pasted(f"lesson {name}") + ENTER])
