"""Gives the tests, and the programs that they start, the same environment in every user's shell."""

import locale
import os
import re
import shlex
import sys
import tempfile
from contextlib import suppress

from tests.support.paths import ROOT

_USERS_SETTINGS = re.compile(
    r"""
      (NO|FORCE)_COLOR | CLICOLOR.* | COLORTERM | COLUMNS | LINES | TTY_.* | TMUX.* | STY | JPY_.*
    | TEXTUAL(?!_SNAPSHOT_).*
    | TERM_PROGRAM | (WAYLAND_)?DISPLAY | SSH_(CONNECTION|TTY)    # these choose the clipboard
    | LANGUAGE | LC_.*
    | BASH_ENV | CDPATH
    | PYTHON(?!(PATH|HOME|USERBASE|PYCACHEPREFIX)$).*    # all but where Python finds its files
    | RAFT_(CLUSTER|SERVERS|SECRET_FILE|CERTIFICATE)
    """,
    re.VERBOSE,
)
"""Not the variables that select an implementation to test, such as RAFT_PURE_PYTHON."""

MAX_TEMPORARY_PATH = 16
"""Bytes. A longer folder, such as that of macOS, leaves no room for a socket below pytest's."""

USUAL_UMASK = 0o022


def standardize():
    """Change the environment of this process, which its children inherit."""
    _forget_the_users_settings()
    _bypass_proxies_for_loopback()
    _import_from_the_checkout()
    if sys.platform != "win32":
        os.environ["SHELL"] = "/bin/sh"  # tmux runs its commands with it
        os.umask(USUAL_UMASK)
        _use_a_plain_temporary_folder()


def _forget_the_users_settings():
    for name in [*filter(_USERS_SETTINGS.fullmatch, os.environ)]:
        del os.environ[name]
    os.environ.update(TERM="xterm-256color", LANG="C.UTF-8")
    with suppress(locale.Error):  # this process has already read the variables
        locale.setlocale(locale.LC_CTYPE, "C.UTF-8")


def _bypass_proxies_for_loopback():
    """Keep the proxies for other hosts, because some slow tests need a package index."""
    hosts = ["localhost", "127.0.0.1", "::1"]
    if exempt := os.environ.get("no_proxy") or os.environ.get("NO_PROXY"):
        hosts.append(exempt)
    if exempt != "*":
        os.environ.update(no_proxy=",".join(hosts), NO_PROXY=",".join(hosts))


def _import_from_the_checkout():
    """Have children run the checkout's code. The README installs a copy, which an edit outdates."""
    folders = [str(ROOT), *os.environ.get("PYTHONPATH", "").split(os.pathsep)]
    absolute = filter(os.path.isabs, folders)  # others would lead to a child's current directory
    os.environ["PYTHONPATH"] = os.pathsep.join(dict.fromkeys(absolute))


def _use_a_plain_temporary_folder():
    """Prefer /tmp to a folder that is long or needs quotes. The portable set tests such a one."""
    folder = tempfile.gettempdir()
    is_plain = shlex.quote(folder) == folder and len(folder) <= MAX_TEMPORARY_PATH
    if not is_plain and os.access("/tmp", os.W_OK):
        os.environ["TMPDIR"] = tempfile.tempdir = "/tmp"
