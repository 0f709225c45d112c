from __future__ import annotations

import dataclasses

import pytest

from raftviz.web import imports
from raftviz.web.imports import DataclassCode


def test_a_dataclass_whose_code_is_known_needs_no_compiler(monkeypatch: pytest.MonkeyPatch) -> None:
    def make() -> type:
        return dataclasses.make_dataclass("Point", ["x", "y"], frozen=True)

    monkeypatch.setattr(dataclasses, "exec", exec, raising=False)  # and back again
    known = DataclassCode()
    known.install()
    make()
    monkeypatch.setattr(imports, "compile", None, raising=False)
    DataclassCode(known).install()
    point = make()
    assert point(1, 2) == point(1, 2) != point(2, 1)
    with pytest.raises(TypeError):
        dataclasses.make_dataclass("Other", ["z"])
