"""The fixed part of a sweep covers each value once, and the slow run has the rest."""

from tests.support.cases import covering, each_once


def fixed_part(cases):
    return [case.values for case in cases if not case.marks]


def test_the_fixed_part_of_a_product_is_its_diagonal():
    cases = each_once("abc", [1, 2])
    assert fixed_part(cases) == [("a", 1), ("b", 2), ("c", 1)]
    assert len(cases) == 6
    assert {mark.name for case in cases for mark in case.marks} == {"slow"}


def test_the_fixed_part_has_the_first_case_and_every_trait():
    cases = covering([("a",), ("b",), ("bc",), ("cd",), ("d",)], lambda case: case[0])
    assert fixed_part(cases) == [("a",), ("bc",), ("cd",)]
