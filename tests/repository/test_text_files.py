"""Text files are UTF-8 with LF everywhere. Python's defaults depend on the platform."""

import ast

from tests.repository.test_borders import MODULES, name, nodes_of

OPENERS = ("open", "fdopen", "TemporaryFile", "NamedTemporaryFile")
NOT_FILES = ("raft.system.streams", "raftviz.lab.backends.zygote")
"""These modules open only the null device, or the standard streams of a forked process."""


def is_inherited(call):
    """Return whether a call is one of ``super()``, such as that of click's help formatter."""
    return ast.unparse(call.func).startswith("super().")


def text_mode(call):
    """Return the mode in which a call opens a text stream, or None if it opens none."""
    function = getattr(call.func, "attr", None) or getattr(call.func, "id", None)
    keywords = {keyword.arg: keyword.value for keyword in call.keywords}
    if function in ("read_text", "TextIOWrapper"):
        return None if len(call.args) > (function == "TextIOWrapper") else "r"
    if function == "write_text":
        return None if is_inherited(call) else "w"
    if keywords.keys() & {"text", "universal_newlines"} and function in ("run", "Popen"):
        return "r"
    if function not in OPENERS:
        return None
    for argument in (*call.args[:2], keywords.get("mode")):
        mode = getattr(argument, "value", None)
        if isinstance(mode, str) and mode and set(mode) <= set("rwxabt+"):
            return None if "b" in mode else mode
    return "r" if isinstance(call.func, ast.Name) and function == "open" else None


def test_every_text_stream_names_its_encoding_and_line_end():
    unspecified = [
        f"{name(path)}:{call.lineno} needs {needed}="
        for path in MODULES
        if name(path) not in NOT_FILES
        for call in nodes_of(path, ast.Call)
        if (mode := text_mode(call))
        for needed in (["encoding"] if mode in ("r", "rt") else ["encoding", "newline"])
        if needed not in {keyword.arg for keyword in call.keywords}
    ]
    assert unspecified == []
