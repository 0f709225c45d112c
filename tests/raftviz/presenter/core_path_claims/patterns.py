"""The form of a claim about a picture, and the patterns that claims are made of."""

from dataclasses import dataclass, field


@dataclass
class Midway:
    """A moment that the task tells the student to watch, and the commands that stop there."""

    commands: list
    claims: dict


@dataclass
class Claims:
    before: dict
    """The claims of the introduction and of the question."""
    after: dict
    """The claims of the explanation."""
    midway: Midway | None = None
    after_on_terminal: dict = field(default_factory=dict)
    """The claims on the footer of the logs, for which a phone may have no line."""


HEAD = r"[ ★◇×] term \d"
"""What follows a server's name in the logs layout."""


def row(server, pattern):
    """Match on a server's row of the logs layout, or on the line below that row."""
    return rf"S{server} {HEAD}(?:.*\n(?!.*S\d {HEAD}))?.*{pattern}"


def log(server, terms):
    """Match a whole log whose cells show only their terms. ``terms`` has a digit for each."""
    between = r"[][ ▐▌t]+"
    cells = "".join(between + term for term in terms)
    return rf"S{server} {HEAD}{cells}(?!{between}\d[] ▌])"


def pending(entry):
    return rf"\[ *{entry} *\]"


def committed(entry):
    return rf"(?<!\+){entry}(?! *\])"


def card(server, term):
    return f"S{server} +term {term}"


def voted(candidate):
    return f"voted (for )?S{candidate}"


def progress(server, *, match=None, next_index=None):
    """Match a follower's matchIndex, nextIndex or both, in their columns or in a note."""
    numbers = {"matchIndex": match, "nextIndex": next_index}
    shown = {title: str(number) for title, number in numbers.items() if number is not None}
    named = ", ".join(f"{title} {number}" for title, number in shown.items())
    return (
        rf"S{server} {HEAD}.* {' +'.join(shown.values())}$"
        f"|for S{server}: {named}"
        f"|S{server} {'/'.join(shown.values())}"
    )
