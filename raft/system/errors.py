"""Interprets the error numbers whose meaning or text differs between platforms."""

from __future__ import annotations

import errno
import os
import sys

_DISK_ERRORS = {
    errno.EIO: "Input/output error",
    errno.EMFILE: "Too many open files",
    errno.ENOSPC: "No space left on device",
    errno.EROFS: "Read-only file system",
}
_FIRST_WINSOCK_ERROR = 10000
_WINDOWS_CONNECTION_REFUSED = 1225


def describe(number: int) -> str:
    """Return the text of an errno, like ``os.strerror``.

    The errors that a simulation injects have the same text with every C library, because it appears
    in events. On Windows, this also knows the socket errors, which ``os.strerror`` does not.
    """
    if sys.platform == "win32" and number >= _FIRST_WINSOCK_ERROR:
        import ctypes

        return ctypes.FormatError(number).rstrip(".")
    return _DISK_ERRORS.get(number) or os.strerror(number)


def socket_errno(error: OSError) -> int | None:
    """Return the errno of a failed connection attempt, or None if it has none that names the cause.

    The proactor event loop reports Windows' own error codes, most of which Python maps to EINVAL.
    """
    code = getattr(error, "winerror", None)
    if code == _WINDOWS_CONNECTION_REFUSED:
        return errno.ECONNREFUSED
    return None if code and code < _FIRST_WINSOCK_ERROR else error.errno


def is_broken_pipe(error: OSError) -> bool:
    """Return whether a write failed because the reader closed the pipe. Windows reports EINVAL."""
    if isinstance(error, BrokenPipeError):
        return True
    return sys.platform == "win32" and error.errno == errno.EINVAL and error.filename is None
