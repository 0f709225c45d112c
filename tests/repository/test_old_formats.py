"""Old formats end at their reader. Other code asks for the behaviour that it needs."""

import ast

from tests.repository.test_borders import MODULES, name, nodes_of


def reads_format_of_a_lesson(path):
    """Return whether a module reads an attribute ``format`` that is no method of a string."""
    called = {call.func for call in nodes_of(path, ast.Call)}
    return any(
        node.attr == "format" and not is_constant(node.value)
        for node in nodes_of(path, ast.Attribute)
        if node not in called
    )


def is_constant(node):
    return isinstance(node, ast.Constant) or ast.unparse(node).isupper()


def test_no_code_reads_the_format_of_a_parsed_lesson():
    readers = [name(path) for path in MODULES if reads_format_of_a_lesson(path)]
    assert readers == []
