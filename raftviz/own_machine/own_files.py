"""Watches which files a state machine uses, so that its server writes to copies of its own.

This is no sandbox. An absolute path outside the mirror is only noted, and some writes are not seen.
"""

from __future__ import annotations

import functools
import os
import stat
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from raftviz.own_machine.accesses import FileAccess, Use, accesses_of
from raftviz.own_machine.mirror import FileMirror
from raftviz.own_machine.outside_files import OutsideFiles


class OwnFiles:
    """Watches the user's code while ``is_users_code`` returns true."""

    def __init__(
        self,
        mirror: FileMirror,
        other_mirror_with: Callable[[Path], FileMirror | None],
        outside: OutsideFiles,
        is_users_code: Callable[[], bool],
    ) -> None:
        self.has_written = False
        """Whether the machine has written to the mirror since this process started."""
        self.before_write: Callable[[Path], None] = lambda file: None
        """A callback that gets each path of the mirror before it may be changed."""
        self._mirror = mirror
        self._other_mirror_with = other_mirror_with
        self._outside = outside
        self._is_users_code = is_users_code
        self._lock = threading.RLock()
        self._busy_thread: int | None = None

    def watch(self) -> None:
        """Begin to watch, for the rest of the process."""
        tempfile.gettempdir()  # its first call writes a file, which is not the user's
        sys.addaudithook(self._audit)
        self._hide_links()

    def _hide_links(self) -> None:
        """Make ``lstat`` follow the mirror's links, so that ``resolve`` stays in the mirror."""
        real_lstat = os.lstat

        @functools.wraps(real_lstat)
        def lstat(path: Any, *, dir_fd: int | None = None) -> os.stat_result:
            status = real_lstat(path, dir_fd=dir_fd)
            if stat.S_ISLNK(status.st_mode) and dir_fd is None and self._is_hidden_link(path):
                return os.stat(path)
            return status

        os.lstat = lstat
        Path.lstat = lstat  # type: ignore[method-assign, assignment]

    def _is_hidden_link(self, name: str | bytes | os.PathLike[str]) -> bool:
        if not self._is_watching():
            return False
        with self._busy():
            return self._mirror.is_link_to_original(Path(os.fsdecode(name)))

    def _is_watching(self) -> bool:
        return self._busy_thread != threading.get_ident() and self._is_users_code()

    @contextmanager
    def _busy(self) -> Iterator[None]:
        """Let this class use files unwatched, and see links as they are. Other threads wait."""
        with self._lock:
            self._busy_thread = threading.get_ident()
            try:
                yield
            finally:
                self._busy_thread = None

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if not self._is_watching():
            return
        if event == "subprocess.Popen" and _is_git(arguments[0]):
            with self._busy():
                self._announce_repository()
        for access in accesses_of(event, arguments):
            with self._busy():
                self._prepare(access)

    def _announce_repository(self) -> None:
        """Warn if git will find the user's own repository, which the mirror never copies."""
        with suppress(OSError):  # the machine may have removed its working directory
            candidates = (folder / ".git" for folder in (Path.cwd(), *Path.cwd().parents))
            repository = next(filter(os.path.exists, candidates), None)
            if repository is not None and repository.is_symlink():
                self._outside.announce(repository.resolve())

    def _prepare(self, access: FileAccess) -> None:
        """Prepare an access. If a copy fails, so does the user's call."""
        mirror = self._other_mirror_with(access.path.absolute()) or self._mirror
        mirror.prepare(access)
        path = Path(os.path.abspath(access.path))
        if path.is_relative_to(mirror.root):
            path = Path(os.path.realpath(access.path))
        if not path.is_relative_to(self._mirror.root):
            is_users_file = not path.is_relative_to(mirror.root)
            self._outside.note(access._replace(path=path), is_users_file=is_users_file)
        elif access.use is Use.READ_ONLY_DATABASE:
            self._expect_write(path)
        elif access.writes:
            self._note_write(path)
        is_mirrored_tree = access.use is Use.TREE and path.is_relative_to(mirror.root)
        if is_mirrored_tree and path.is_dir() and not access.path.is_symlink():
            for entry in list(path.iterdir()):
                self._prepare(access._replace(path=entry))

    def _note_write(self, path: Path) -> None:
        if not self.has_written:
            print(f"raftviz: this server writes its files below {self._mirror.root}")
        self.has_written = True
        self._expect_write(path)

    def _expect_write(self, path: Path) -> None:
        with suppress(OSError):  # the user's own call then fails with the right error
            self.before_write(path)


def _is_git(executable: str | bytes | os.PathLike[str] | None) -> bool:
    return executable is not None and Path(os.fsdecode(executable)).name == "git"
