"""Lets xdist's workers share what is expensive to make."""

import os
import sys
from contextlib import contextmanager

import pytest


@contextmanager
def in_turn(path):
    """Lock a file or folder, so that one worker fills a cache and the others only read it."""
    if sys.platform == "win32":
        yield
        return
    import fcntl

    descriptor = os.open(path, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


@pytest.fixture(scope="session")
def run_folder(request, tmp_path_factory):
    """A temporary folder that all workers of this run share."""
    own = tmp_path_factory.getbasetemp()
    return own.parent if hasattr(request.config, "workerinput") else own
