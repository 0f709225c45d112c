"""Code never decides by the wording of a message: it compares no such text with literal words."""

import ast
import re

import pytest

from tests.repository.test_borders import MODULES, name, nodes_of

MESSAGE = re.compile(r"(\.(text|headline|reason|notice|label)|^str\(error\))(\.lower\(\))?$")
"""The expressions that hold a text for the user."""
SEARCHES = {"startswith", "endswith", "find", "search", "match", "fullmatch"}
READ_FOREIGN_MESSAGES = {"raftviz.lesson.table"}
"""Before Python 3.14, ``tomllib`` gives an error's line only in its message."""


def operands_of(node):
    """Return what a comparison or a search compares. Any other node has no operands."""
    match node:
        case ast.Compare():
            return [node.left, *node.comparators]
        case ast.Call(func=ast.Attribute(value=receiver, attr=method)) if method in SEARCHES:
            return [receiver, *node.args]
    return []


def has_literal_words(node):
    match node:
        case ast.Constant(value=str(text)):
            return re.search(r"[A-Za-z]{2}", text) is not None
        case ast.Tuple(elts=items) | ast.JoinedStr(values=items):
            return any(map(has_literal_words, items))
    return False


def decides_by_wording(node):
    operands = operands_of(node)
    if not any(map(has_literal_words, operands)):
        return False
    return any(MESSAGE.search(ast.unparse(operand)) for operand in operands)


@pytest.mark.parametrize(
    "source",
    [
        '"no leader" in answer.text',
        'line.headline.startswith(f"S{server} wins")',
        're.search("refused", str(error))',
    ],
)
def test_a_decision_by_wording_is_recognised(source):
    assert decides_by_wording(ast.parse(source, mode="eval").body)


def test_no_code_decides_by_the_wording_of_a_message():
    found = [
        f"{name(path)}: {ast.unparse(node)}"
        for path in MODULES
        if name(path) not in READ_FOREIGN_MESSAGES
        for node in nodes_of(path, ast.Compare, ast.Call)
        if decides_by_wording(node)
    ]
    assert found == []
