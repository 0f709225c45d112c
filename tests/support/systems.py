"""Lets the tests that need Linux, root or Go skip with a reason, and mocks other systems."""

import errno
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest


def linux_only(reason):
    """Return a mark that skips a test elsewhere. ``reason`` names what it needs of Linux."""
    return pytest.mark.skipif(sys.platform != "linux", reason=f"needs Linux: {reason}")


needs_zygote = linux_only("only there is it safe to fork servers from a zygote")

START_METHODS = (pytest.param("fork", marks=needs_zygote), "spawn")
"""The cases of a test that tries each launcher."""


def require_go(oldest):
    """Skip the test unless the host has at least this release of Go, such as ``(1, 22)``."""
    if shutil.which("go") is None:
        pytest.skip("Go is not installed")
    version = subprocess.check_output(["go", "version"], text=True)
    release = tuple(map(int, re.findall(r"\d+", version)[:2]))
    if release < oldest:
        pytest.skip("needs Go {}.{} or newer".format(*oldest))


def give_away(path):
    """Give a file another owner and group, and return both. Skip the test unless it may."""
    stranger = 12345, 23456
    try:
        os.chown(path, *stranger)
    except OSError:
        pytest.skip("needs the right to change a file's owner")
    return stranger


def owner_of(path):
    status = os.stat(path)
    return status.st_uid, status.st_gid


def deny_new_entries(monkeypatch, folder):
    """Mock a folder whose access list denies new entries, and ``tempfile`` on Windows.

    A second attempt fails the test: ``tempfile`` would make billions.
    """
    attempts = []

    def denying(create, is_new):
        def attempt(path, *arguments, **options):
            if Path(path).absolute().parent == folder and is_new(*arguments):
                assert not attempts, "a denial was repeated"
                attempts.append(path)
                raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), path)
            return create(path, *arguments, **options)

        return attempt

    monkeypatch.setattr(os, "open", denying(os.open, lambda flags, *_: flags & os.O_CREAT))
    monkeypatch.setattr(os, "mkdir", denying(os.mkdir, lambda *_: True))
    monkeypatch.setattr(tempfile, "_os", SimpleNamespace(**{**vars(os), "name": "nt"}))
