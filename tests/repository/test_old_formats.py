"""Old formats end at their reader. Other code asks for the behaviour that it needs."""

import ast

from tests.repository.test_borders import MODULES, name, nodes


def reads_format_of_a_lesson(path):
    """Return whether a module reads an attribute ``format`` that is no method of a string."""
    called = {node.func for node in nodes(path) if isinstance(node, ast.Call)}
    return any(
        node.attr == "format" and not is_constant(node.value)
        for node in nodes(path)
        if isinstance(node, ast.Attribute) and node not in called
    )


def is_constant(node):
    return isinstance(node, ast.Constant) or ast.unparse(node).isupper()


def test_no_code_reads_the_format_of_a_parsed_lesson():
    readers = [name(path) for path in MODULES if reads_format_of_a_lesson(path)]
    assert readers == []
