"""How the formats of a data directory evolve.

The log, the snapshot and the vote file each carry a version. Older code must never take newer
content for damage, because it would set the files aside and give up their entries. So:

* A new kind of content (an entry kind, a flag, a command, a field) raises the version of each file
  that can hold it. ``founders`` and ``disks`` have no version; a change to them raises that of the
  vote file. ``tests/compatibility/test_shapes.py`` pins the content of each version.
* Code that meets another version refuses the directory and changes nothing in it.
* Every version keeps the magic, the version field, and the position of the header's checksum with
  the lengths that determine it. The checksum is what tells a newer version from a flipped bit.

Log version 4 includes batch entries, and snapshot version 2 the state after them, although release
5d39f32 uses these numbers without knowing batches. Release 9a1ba67 writes batches under the same
numbers, so they have to be read as they are. Higher numbers would not protect the logs that exist,
and would make 9a1ba67 refuse files that it reads correctly. The price: a server cannot be
downgraded to 5d39f32 once it has stored a batch.
"""

from __future__ import annotations


class VersionError(Exception):
    """Raised if an intact file has a format version that this program cannot read."""

    def __init__(self, found: int, supported: int) -> None:
        writer = "A newer" if found > supported else "An older"
        super().__init__(
            f"format version {found}; this program reads {supported}. {writer} release wrote this "
            "file: use that release. No file was changed"
        )
