"""Installs the wheel. Its folder and the temporary one have a space, as a user's may."""

import os
import sys

import pytest

from tests.portable.installation import WHEEL, Installation, built_wheel

START_METHODS = ["fork", "spawn"] if sys.platform == "linux" else ["spawn"]
"""How servers start. Linux runs the set a second time without fork, as the other systems do."""


@pytest.fixture(scope="session")
def wheel(request, tmp_path_factory):
    if not (named := os.environ.get(WHEEL)):
        return built_wheel(tmp_path_factory.mktemp("wheel"))
    path = request.config.invocation_params.dir / named
    if not path.is_file():
        pytest.fail(f"{WHEEL}: expected the path of a wheel, found {named!r}", pytrace=False)
    return path


@pytest.fixture(scope="session", params=START_METHODS)
def start_method(request):
    return request.param


@pytest.fixture(scope="session")
def installed(wheel, start_method, tmp_path_factory):
    installation = Installation(wheel, tmp_path_factory.mktemp("an environment"))
    if sys.platform == "linux" and start_method == "spawn":
        installation.remove_fork()
    return installation


@pytest.fixture(autouse=True)
def _own_variables(monkeypatch, tmp_path_factory):
    """Let the product choose its start method, and keep what a killed lab leaves to the test."""
    monkeypatch.delenv("RAFTVIZ_START_METHOD", raising=False)
    monkeypatch.delenv("PYTHONPATH", raising=False)  # leads to the checkout
    temporary = tmp_path_factory.mktemp("my tmp")
    for name in ("TMPDIR", "TEMP", "TMP"):
        monkeypatch.setenv(name, str(temporary))
