"""The guarantees of files, private files and locks. These tests also run on Windows."""

import errno
import os
import sys
from types import SimpleNamespace

import pytest

from raft.system import errors, files, locks, private

NOT_TEXT = b"a\nb\r\n\x1a\x00c"


def test_bytes_are_stored_at_their_offset_without_translation(tmp_path):
    file = private.create(tmp_path / "日誌")
    assert files.write_at(file, NOT_TEXT, 2) == len(NOT_TEXT)
    files.write_at(file, memoryview(b"x"), 0)
    files.sync_data(file)
    assert files.read_at(file, 100, 2) == NOT_TEXT
    os.close(file)
    assert (tmp_path / "日誌").read_bytes() == b"x\0" + NOT_TEXT


def test_an_open_file_can_be_renamed_over_another_and_removed(tmp_path):
    (tmp_path / "vote").write_bytes(b"old")
    file = private.create(tmp_path / "vote.tmp")
    files.replace(tmp_path / "vote.tmp", tmp_path / "vote")
    files.sync_directory(tmp_path)
    files.write_at(file, b"new", 0)
    reader = files.open_existing(tmp_path / "vote")
    files.remove(tmp_path / "vote")
    assert files.read_at(reader, 10, 0) == b"new"
    os.close(reader)
    os.close(file)
    assert os.listdir(tmp_path) == []


def test_errors_have_the_usual_class_and_name_the_file(tmp_path):
    with pytest.raises(FileNotFoundError) as missing:
        files.open_existing(tmp_path / "file")
    assert str(missing.value.filename) == str(tmp_path / "file")
    os.close(private.create(tmp_path / "file"))
    with pytest.raises(FileExistsError):
        private.create(tmp_path / "file")
    with pytest.raises(FileExistsError):
        private.make_directory(tmp_path / "file")
    with pytest.raises(FileNotFoundError):
        files.sync_directory(tmp_path / "directory")


def test_a_private_file_is_not_exposed(tmp_path):
    private.make_directory(tmp_path / "a" / "b")
    file = private.create(tmp_path / "a" / "b" / "secret")
    assert private.exposure(file) is None
    os.close(file)


def test_a_file_that_everyone_can_read_is_exposed(tmp_path):
    if sys.platform == "win32":
        from raft.system import win32

        acl = f"D:P(A;;FA;;;{win32.current_user()})(A;;FR;;;WD)"
        file = win32.create_file(tmp_path / "secret", win32.GENERIC_READ, win32.CREATE_NEW, acl=acl)
    else:
        file = private.create(tmp_path / "secret")
        os.fchmod(file, 0o644)
    assert "protect it with" in private.exposure(file)
    os.close(file)


def test_a_directory_is_locked_until_the_descriptor_is_closed(tmp_path):
    lock = locks.lock_directory(tmp_path)
    with pytest.raises(BlockingIOError):
        locks.lock_directory(tmp_path)
    os.close(lock)
    os.close(locks.lock_directory(tmp_path))
    assert os.listdir(tmp_path) == []


def test_a_locked_file_stays_readable(tmp_path):
    first = private.create(tmp_path / "lock")
    locks.lock_file(first)
    os.write(first, b"owner")
    second = files.open_existing(tmp_path / "lock", writable=True)
    with pytest.raises(BlockingIOError):
        locks.lock_file(second)
    assert files.read_at(second, 10, 0) == b"owner"
    os.close(first)
    locks.lock_file(second)
    os.close(second)


@pytest.mark.parametrize(
    "path", ["nul", "a/CON.txt", r"C:\com1\a", "a:b/c:d", "data.", "a /b", "a?"]
)
def test_windows_reserves(path):
    assert files.is_reserved_on_windows(path)
    assert files.is_reserved(path) == (sys.platform == "win32")


@pytest.mark.parametrize(
    "path", [r"C:\data", "../.a/./null", r"\\host\share\a", r"\\?\C:\a", "com"]
)
def test_windows_allows(path):
    assert not files.is_reserved_on_windows(path)


@pytest.fixture
def macos(monkeypatch):
    """Imitate a macOS whose F_FULLFSYNC fails with ``errno``, and record the calls of fsync."""
    system = SimpleNamespace(errno=0, synced=[])

    def fcntl(file, command):
        raise OSError(system.errno, "refused")

    monkeypatch.setattr(files, "sys", SimpleNamespace(platform="darwin"))
    monkeypatch.setitem(sys.modules, "fcntl", SimpleNamespace(fcntl=fcntl, F_FULLFSYNC=51))
    monkeypatch.setattr(os, "fsync", system.synced.append)
    files._warn_of_weak_sync.cache_clear()
    return system


def test_a_refused_full_sync_falls_back_to_fsync_with_one_warning(macos, caplog):
    macos.errno = errno.ENOTSUP
    files.sync_data(7)
    files.sync_data(8)
    assert macos.synced == [7, 8]
    assert caplog.text.count("does not support F_FULLFSYNC") == 1


def test_a_failed_full_sync_is_not_hidden_by_fsync(macos):
    macos.errno = errno.EIO
    with pytest.raises(OSError, match="refused"):
        files.sync_data(7)
    assert macos.synced == []


@pytest.mark.parametrize(("code", "number"), [(1225, errno.ECONNREFUSED), (1231, None)])
def test_the_errors_of_the_proactor_loop_are_not_reported_as_einval(code, number):
    error = OSError(errno.EINVAL, "a text of Windows")
    error.winerror = code
    assert errors.socket_errno(error) == number
