"""The hooks for deprecated names. ``tests/compatibility/test_deprecated.py`` tries each name."""

from importlib import import_module

import pytest

from raft.core.compat import old_names


@pytest.mark.parametrize(
    ("module", "name", "is_looked_up"),
    [
        ("raft.core", "OldName", True),
        ("raft.core", "__all__", True),
        ("raft.core", "__wrapped__", False),
        ("raft.core", "leader", False),
        ("raft.core.compat", "__all__", False),
    ],
)
def test_only_a_name_that_may_be_deprecated_is_looked_up(monkeypatch, module, name, is_looked_up):
    looked_up = []

    def find_nothing(module, name):
        looked_up.append(name)
        raise AttributeError(name)

    import_module("raft.deprecated.modules")  # if the hook loaded it, it would keep the mock
    monkeypatch.setattr("raft.deprecated.lookup.module_attribute", find_nothing)
    with pytest.raises(AttributeError):
        old_names(module)(name)
    assert (name in looked_up) == is_looked_up
