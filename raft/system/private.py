"""Files and directories that only their owner can access.

Windows ignores modes. There, an access control list (ACL) stands in for 0600 and 0700: it admits
the user, the system and the administrators, and inherits nothing from the parent directory.
"""

from __future__ import annotations

import os
import stat
import sys
from pathlib import Path

if sys.platform == "win32":
    from raft.system import win32

    _SYSTEM, _ADMINISTRATORS, _OWNER_RIGHTS = "S-1-5-18", "S-1-5-32-544", "S-1-3-4"
    _READ_OR_WRITE = 0x1 | 0x2 | 0x4 | 0xD000_0000  # read, write and append data; generic rights

    def _acl(inheritance: str) -> str:
        admitted = (win32.current_user(), _SYSTEM, _ADMINISTRATORS)
        return "D:P" + "".join(f"(A;{inheritance};FA;;;{sid})" for sid in admitted)


def create(path: Path | str) -> int:
    """Create a private file and open it for binary reading and writing. Raises FileExistsError.

    The file can be renamed and removed while it is open.
    """
    if sys.platform == "win32":
        access = win32.GENERIC_READ | win32.GENERIC_WRITE
        return win32.create_file(path, access, win32.CREATE_NEW, acl=_acl(""))
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600)


def make_directory(path: Path) -> None:
    """Create a private directory unless it exists. Missing parents get the default permissions."""
    if sys.platform == "win32":
        if not path.is_dir():
            path.parent.mkdir(parents=True, exist_ok=True)
            try:
                win32.create_directory(path, _acl("OICI"))
            except FileExistsError:
                if not path.is_dir():
                    raise
    else:
        path.mkdir(mode=0o700, parents=True, exist_ok=True)


def exposure(file: int) -> str | None:
    """Describe the access that other users have to an open file, and the remedy; None if none."""
    mode = os.fstat(file).st_mode
    if sys.platform == "win32":
        if stat.S_ISFIFO(mode):
            return None
        remedy = "protect it with: icacls FILE /inheritance:r /grant:r YOUR_USER_NAME:F"
        grants = win32.grants(file)
        if grants is None:
            return "(it has no access control list); move it to an NTFS drive, and " + remedy
        admitted = (win32.current_user(), _SYSTEM, _ADMINISTRATORS, _OWNER_RIGHTS)
        others = [sid for sid, mask in grants if mask & _READ_OR_WRITE and sid not in admitted]
        return f"(its access control list admits {others[0]}); {remedy}" if others else None
    if mode & (stat.S_IRWXG | stat.S_IRWXO):
        return f"(mode {stat.S_IMODE(mode):04o}); protect it with chmod 600"
    return None


def is_own(status: os.stat_result) -> bool:
    """Return whether a file belongs to this user.

    On Windows, ``stat`` reports no owner and this returns True. Use it there only for paths in the
    user's profile, such as the temporary directory, which other users cannot write.
    """
    if sys.platform == "win32":
        return True
    return status.st_uid == os.geteuid()
