"""No test has a deadline of its own: each waits for ``tests.support.deadline.DEADLINE``."""

import ast
import re

import pytest

from tests.support.paths import ROOT

TESTS = ROOT / "tests"
NOT_TESTS = ("bench/", "programs/", "compatibility/golden/")

LONGEST_POLL = 1.0
"""A wait of up to this many seconds is a poll, or a timeout that the test expects to expire."""
EXEMPTION = "# not a deadline: "
"""Begins the comment that explains a longer wait, such as one in simulated time."""

PARAMETERS = {"timeout", "within"}
POSITIONS = {"timeout": 0, "settimeout": 0, "wait": 0, "wait_for": 1, "wait_procs": 1, "select": 3}
"""For each function that waits, the position of its timeout among the arguments."""
MAY_WAIT = re.compile(r"timeout[(=:]|within[=:]|(wait|wait_for|wait_procs|select|monotonic)\(")
"""Files without a match are not parsed, which saves most of the time."""


def timeouts(node):
    """Return the expressions that a node uses as timeouts."""
    match node:
        case ast.keyword(arg=name) if name in PARAMETERS:
            return [node.value]
        case ast.Call(func=ast.Attribute(attr=name)) if name in POSITIONS:
            return node.args[POSITIONS[name] :]
        case ast.arguments():
            positional = zip(reversed(node.args), reversed(node.defaults), strict=False)
            named = zip(node.kwonlyargs, node.kw_defaults, strict=True)
            return [default for name, default in (*positional, *named) if name.arg in PARAMETERS]
        case ast.Assign(targets=[ast.Name(id="deadline" | "end")], value=ast.BinOp() as total):
            if ast.unparse(total.left).endswith("monotonic()"):
                return [total.right]
    return []


def constants(module):
    """Return the expression of each name that a module assigns at its top level."""
    assignments = (node for node in module.body if isinstance(node, ast.Assign))
    return {ast.unparse(node.targets[0]): node.value for node in assignments}


def literal_deadlines(source):
    """Yield each number in the source that is a deadline, directly or through a constant."""
    if not MAY_WAIT.search(source):
        return
    module = ast.parse(source)
    lines = source.split("\n")
    named = constants(module)
    for node in ast.walk(module):
        for timeout in timeouts(node):
            value = named.get(timeout.id) if isinstance(timeout, ast.Name) else timeout
            match value:
                case ast.Constant(int(seconds) | float(seconds)) if seconds > LONGEST_POLL:
                    if EXEMPTION not in lines[value.lineno - 1]:
                        yield value


@pytest.mark.thorough
def test_no_test_has_a_deadline_of_its_own():
    found = []
    for path in sorted(TESTS.rglob("*.py")):
        name = path.relative_to(TESTS).as_posix()
        if not name.startswith(NOT_TESTS):
            numbers = literal_deadlines(path.read_text(encoding="utf-8"))
            found += [f"tests/{name}:{number.lineno}" for number in numbers]
    assert not found, "use tests.support.deadline.DEADLINE in\n" + "\n".join(found)


@pytest.mark.parametrize(
    ("source", "count"),
    [
        ("asyncio.timeout(5)", 1),
        ("asyncio.wait_for(answer, 5.0)", 1),
        ("subprocess.run(command, timeout=60)", 1),
        ("deadline = time.monotonic() + 30", 1),
        ("def until(holds, within=30): pass", 1),
        ("SECONDS = 30\nprocess.wait(SECONDS)", 1),
        ("asyncio.timeout(DEADLINE)", 0),
        ("asyncio.wait(tasks, timeout=0.1)", 0),
        ("asyncio.wait(tasks, timeout=60)  # not a deadline: simulated time", 0),
    ],
)
def test_deadlines_are_distinguished_from_other_waits(source, count):
    assert len(list(literal_deadlines(source))) == count
