"""Recognises the terminal emulators that need special treatment, by their variables."""

import os


def is_dumb() -> bool:
    """Return whether the terminal only prints lines, as a notebook's cell does.

    Jupyter's own terminal has ``xterm-256color``, and works.
    """
    term = os.environ.get("TERM")
    is_notebook_cell = term == "xterm-color" and "JPY_PARENT_PID" in os.environ
    return term == "dumb" or is_notebook_cell


def is_vs_code() -> bool:
    return os.environ.get("TERM_PROGRAM") == "vscode"


def limit_colours_in_gnu_screen() -> None:
    """Remove the outer terminal's claim to 24-bit colours, which GNU screen 4 garbles."""
    if "STY" in os.environ:  # not TERM, which many users set to that of the outer terminal
        os.environ.pop("COLORTERM", None)
