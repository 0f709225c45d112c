"""Marks the tests that need pycapnp, which has no wheel for some platforms."""

import pytest

from raft.wire import schema

needs_pycapnp = pytest.mark.skipif(
    schema.capnp is None, reason="pycapnp is not installed, or RAFT_PURE_PYTHON is set"
)
