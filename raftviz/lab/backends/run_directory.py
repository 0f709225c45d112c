"""The private directory of one run, with the secret, the viewers' socket and the servers' data.

A run holds a lock on a file in the directory for its lifetime. The kernel releases the lock however
the run ends, so the next run can recognise leftovers and remove them. The lock file names its
directory, so a user's own directory or a copy of a run is never taken for a leftover.
"""

from __future__ import annotations

import copy
import errno
import os
import shutil
import stat
import tempfile
from contextlib import suppress
from pathlib import Path

from raft.security.secret import read_secret, write_secret
from raft.system import files, private
from raft.system.daemon import temporary_folder
from raft.system.locks import lock_file
from raft.system.sockets import HAS_UNIX_SOCKETS, MAX_UNIX_PATH
from raftviz.api.trust import Trusted

MIN_FREE_BYTES = 2_000_000
"""The free disk space, in bytes, needed to start a run. The logs of 25 servers allocate this much
as soon as they start."""
_PREFIX = "raftviz-"
_LOCK = "lock"
_SOCKET = "viewers.sock"


class RunDirectory:
    """A directory (mode 0700) that exists exactly as long as a run, and the cluster's secret.

    ``data`` holds the servers' directories. If the user chose it, it is kept after the run.
    """

    def __init__(self, data: Trusted[Path] | None = None) -> None:
        """Create the directory. On failure, clean up and raise OSError with advice to the user."""
        self.uses_tcp = _uses_tcp()
        """Whether ``socket`` is a file with a loopback address, instead of a Unix socket."""
        remove_stale()
        try:
            if shutil.disk_usage(temporary_folder()).free < MIN_FREE_BYTES:
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            self.path = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=temporary_folder()))
            self.secret_file = self.path / "secret"
            try:
                self._lock = _lock(self.path)
                write_secret(self.secret_file)
                self.secret = read_secret(self.secret_file)
            except BaseException:
                shutil.rmtree(self.path, ignore_errors=True)
                raise
        except OSError as error:
            reason = f"{temporary_folder()}, where a lab stores its files: {error.strerror}"
            if error.errno not in (errno.EMFILE, errno.ENFILE):
                reason += ". Set TMPDIR to a writable folder with free space"
            raise OSError(reason) from error
        self.socket = self.path / _SOCKET
        """The path of the socket to which viewers connect."""
        if not self.uses_tcp and len(os.fsencode(self.socket)) > MAX_UNIX_PATH:
            self.remove()
            raise OSError(f"{self.socket}: too long for a socket; set TMPDIR to a shorter path")
        self.data = self.path if data is None else data.value

    def server_directory(self, server: int) -> Path:
        """Return (and create) the directory of one server."""
        path = self.data / f"s{server}"
        path.mkdir(mode=0o700, parents=True, exist_ok=True)
        return path

    @property
    def home(self) -> Path:
        """The leading part of the servers' data paths, which differs from one run to the next."""
        return self.data if self.data.is_relative_to(self.path) else self.path

    def with_new_data(self) -> RunDirectory:
        """Return a copy with a new, empty ``data`` directory, for another cluster of this run."""
        other = copy.copy(self)
        other.data = Path(tempfile.mkdtemp(prefix="again-", dir=self.path))
        return other

    def remove_data(self) -> None:
        """Remove the directories of all servers. Raises OSError."""
        for path in self.data.glob("s[0-9]*"):
            shutil.rmtree(path)

    def remove(self) -> None:
        """Remove the run's directory. A ``data`` directory that the user chose is kept."""
        os.close(self._lock)  # first, because Windows may not remove the folder of an open file
        _remove(self.path)


def _uses_tcp() -> bool:
    """Return whether viewers connect over loopback TCP. Raises OSError for an unusable choice."""
    kinds = ("unix", "tcp") if HAS_UNIX_SOCKETS else ("tcp",)
    kind = os.environ.get("RAFTVIZ_LAB_SOCKET") or kinds[0]
    if kind not in kinds:
        raise OSError(f"RAFTVIZ_LAB_SOCKET is {kind!r}; this system offers {' and '.join(kinds)}")
    return kind == "tcp"


def remove_stale() -> None:
    """Remove the directories of runs that were killed before they could do it themselves."""
    for path in temporary_folder().glob(_PREFIX + "*"):
        if _is_ours(path) and _is_marked(path) and _is_abandoned(path):
            _remove(path)


def _remove(path: Path) -> None:
    """Remove a run's directory, as far as possible: a killed server may still be writing to it.

    The lock file is removed last, so that the next run recognises and removes whatever remains.
    """
    lock = path / _LOCK
    with suppress(OSError):
        for entry in path.iterdir():
            if entry.is_dir():
                shutil.rmtree(entry, ignore_errors=True)
            elif entry != lock:
                entry.unlink(missing_ok=True)
        if list(path.iterdir()) == [lock]:
            lock.unlink()
            path.rmdir()


def running_labs() -> dict[str, Path]:
    """Return the viewers' socket of each of this user's running labs, by name.

    Leftovers of earlier runs are removed.
    """
    remove_stale()
    found = sorted(temporary_folder().glob(_PREFIX + "*"))
    sockets = {path.name.removeprefix(_PREFIX): path / _SOCKET for path in found if _is_live(path)}
    return {name: socket for name, socket in sockets.items() if socket.exists()}


def _is_live(path: Path) -> bool:
    # Not ``Path.exists``, which raises for a directory that this process may not enter. On Windows
    # that can be the directory of a lab that runs as administrator.
    return _is_ours(path) and os.path.exists(path / _LOCK) and not _is_abandoned(path)


def _is_ours(path: Path) -> bool:
    try:
        status = path.lstat()
    except OSError:  # removed; Windows denies access while the removal is pending
        return False
    return stat.S_ISDIR(status.st_mode) and private.is_own(status)


def _marker(directory: Path) -> bytes:
    return os.fsencode(f"raftviz run directory {directory.name}\n")


def _is_marked(path: Path) -> bool:
    """Return whether the directory has a lock file that a lab wrote for this very directory."""
    lock, marker = path / _LOCK, _marker(path)
    try:
        if not lock.is_file():
            return False
        with open(files.open_existing(lock), "rb") as file:
            return file.read(len(marker) + 1) == marker
    except OSError:
        return False


def _is_abandoned(path: Path) -> bool:
    try:
        descriptor = files.open_existing(path / _LOCK, writable=True)
    except OSError:
        return False  # it is still being created, or is not a run directory
    try:
        lock_file(descriptor)
    except BlockingIOError:
        return False
    finally:
        os.close(descriptor)
    return True


def _lock(directory: Path) -> int:
    """Create and lock the run's lock file, and return its descriptor.

    The file is renamed into place only once it is locked, so the run never looks abandoned.
    """
    unfinished = directory / (_LOCK + ".new")
    descriptor = private.create(unfinished)
    lock_file(descriptor)
    os.write(descriptor, _marker(directory))
    files.replace(unfinished, directory / _LOCK)
    return descriptor
