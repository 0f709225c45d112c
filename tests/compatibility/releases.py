"""Gets the code of an earlier release from the repository's history."""

import subprocess

from tests.support.paths import ROOT

LATEST_RELEASE = "6cd2897f"
"""The one release with which the current code shares clusters."""


def is_available(release):
    """Return whether this checkout has a release. A shallow clone or an sdist may lack it."""
    command = ["git", "cat-file", "-e", release]
    try:
        return subprocess.run(command, cwd=ROOT, capture_output=True, check=False).returncode == 0
    except FileNotFoundError:
        return False


def text_of(release, path):
    """Return a file of a release; empty if the release lacks it."""
    command = ["git", "show", f"{release}:{path}"]
    return subprocess.run(command, cwd=ROOT, capture_output=True, encoding="utf-8").stdout


def extract_library(release, directory):
    """Write the package ``raft`` of a release into a directory."""
    extract(release, ("raft", "schemas"), directory)


def extract(release, paths, directory):
    """Write some files and folders of a release into a directory."""
    archive = subprocess.check_output(["git", "archive", release, *paths], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=archive, cwd=directory, check=True)
