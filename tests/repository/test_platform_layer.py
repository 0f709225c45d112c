"""Only ``raft.system`` tests the platform or uses what Linux, macOS or Windows lacks.

``mypy --platform`` finds every missing name, but accepts one behind a test of the platform. This
module forbids those tests, and finds the most common names without mypy.
"""

import ast
import re
import sys

import pytest

from tests.repository.test_borders import MODULES, imports, modules_of, name, nodes, within

PLATFORM_MODULES = {
    *("fcntl", "grp", "posix", "pty", "pwd", "resource", "termios", "tty"),
    *("_winapi", "msvcrt", "nt", "winreg"),
    *("ctypes", "raft.system.win32"),
}

PLATFORM_NAMES = re.compile(
    r"""
    sys\.platform | os\.name | platform\.system
    | os\.( fork | killpg | setsid | [gs]etpg(id|rp) | gete?[ug]id | posix_spawnp? | wait(id)?
          | pread | pwrite | f(?:data)?sync | fchdir | fchmod | f?chown | mkfifo | ttyname | uname
          | sched_\w+ | startfile | WNOHANG
          | O_(BINARY|CLOEXEC|DIRECTORY|NOCTTY|NOFOLLOW|NONBLOCK) )
    | signal\.( SIG(?!(INT|TERM)$)[A-Z0-9]+ | CTRL_\w+ | alarm | [gs]etitimer | pthread_\w+ )
    | socket\.( AF_UNIX | SO_PEERCRED | SO_REUSEPORT | MSG_DONTWAIT | (send|recv)_fds )
    | select\.( e?poll | kqueue )
    | asyncio\.( open_unix_connection | start_unix_server | ProactorEventLoop )
    """,
    re.VERBOSE,
)


def platform_names(tree):
    for node in tree:
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
            used = [f"{node.value.id}.{node.attr}"]
        elif isinstance(node, ast.ImportFrom):
            used = [f"{node.module}.{alias.name}" for alias in node.names]
        elif isinstance(node, ast.Import):
            used = [alias.name for alias in node.names]
        else:
            continue
        yield from (u for u in used if PLATFORM_NAMES.fullmatch(u) or within(u, PLATFORM_MODULES))


@pytest.mark.parametrize(
    ("source", "found"),
    [
        ("def lock():\n    import fcntl", ["fcntl"]),
        ("from os import fork, getpid", ["os.fork"]),
        ("windows = sys.platform == 'win32'", ["sys.platform"]),
        ("signal.SIGINT, signal.SIG_DFL, signal.SIGKILL", ["signal.SIGKILL"]),
    ],
)
def test_the_check_finds_what_a_platform_lacks(source, found):
    assert list(platform_names(ast.walk(ast.parse(source)))) == found


@pytest.mark.thorough
def test_only_the_platform_layer_depends_on_the_platform():
    found = {
        f"{name(path)} uses {used}"
        for path in MODULES
        if not within(name(path), {"raft.system"})
        for used in platform_names(nodes(path))
    }
    assert sorted(found) == []


def test_the_platform_layer_imports_only_the_standard_library_and_psutil():
    allowed = {*sys.stdlib_module_names, "psutil", "raft.system"}
    found = [
        f"{name(path)} imports {imported}"
        for path in modules_of("raft.system")
        for imported in imports(path)
        if not within(imported, allowed)
    ]
    assert found == []
