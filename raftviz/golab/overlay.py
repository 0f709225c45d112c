"""The files that ``go build -overlay`` replaces for one build. No file on disk changes."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from string import Template

from raftviz.golab.skeleton import GoLabError, Skeleton
from raftviz.golab.sources import go_files, read
from raftviz.golab.tester import idle_annotations, without_tester

_HOME = Path(__file__).parent
HARNESS = "raftviz-harness"
"""The folder of the main package, which exists only in the overlay."""
ADDED_FILE = "raftviz-hook-"
"""The start of the name of each file that the overlay adds to a package of the lab."""

Overlay = dict[Path, str | None]
"""The new text of each file, or None if the build must not see the file."""


@dataclass(frozen=True, slots=True)
class Patch:
    """Replaces each match of ``pattern`` in a file of Go's library, and adds no line."""

    file: str
    pattern: str
    replacement: str


_IMPORTS_RUNTIME = r"(?ms)^(package \w+)(.*?^func \({} \*{}\) {}\([^)]*\) \{{)"
"""Matches a file up to a method's opening brace, given the receiver, its type and the method.

Group 1 is the package clause, after which a patch adds its import. Group 2 is the rest.
"""
_NEXT_METHOD = r"(.*?^func \(\w+ \*\w+\) {}\(\) \{{)"
"""Continues that match, as another group, up to the opening brace of a later method."""
_ON_LOCK = " runtime.RaftvizBeforeLock({0}); defer runtime.RaftvizAfterLock({0});"
_ON_UNLOCK = " runtime.RaftvizOnUnlock({0});"
_OWN_STREAM = r"(go:linkname runtime_rand runtime\.)rand\b", r"\1raftvizNumber"
"""The pattern and the replacement that give a package the random numbers of ``time_fake.go``."""

PATCHES = {
    "one processor": Patch(
        "runtime/proc.go", r"if procresize\(procs\)", "if procresize(1+0*procs)"
    ),
    "no preemption": Patch("runtime/proc.go", r"newm\(sysmon, nil, -1\)", ""),
    "hash key": Patch("runtime/rand.go", r"state\.Init\(\*seed\)", "state.Init([32]byte{})"),
    # Otherwise a new thread, which may or may not be needed, draws from the order of maps.
    # Since Go 1.27 a thread has two such fields, of which one has 32 bits.
    "new threads": Patch(
        "runtime/rand.go", r"(mp\.cheaprand\w* = (?:uint32\()?)rand\(\)", r"\1seed[0]"
    ),
    "select": Patch("runtime/select.go", r"cheaprandn\(", "raftvizSelect("),
    "panic": Patch("runtime/panic.go", r"preprintpanics\(&p\)", r"RaftvizOnPanic(p.arg); \g<0>"),
    "math/rand": Patch("math/rand/rand.go", *_OWN_STREAM),
    "math/rand/v2": Patch("math/rand/v2/rand.go", *_OWN_STREAM),
    # In the course's tester, the servers share one process, and so draw different numbers from a
    # source with a constant seed. Before Go 1.20 the default source was such a one.
    "constant seeds": Patch(
        "math/rand/rng.go",
        _IMPORTS_RUNTIME.format("rng", "rngSource", "Seed"),
        r'\1; import "runtime"\2 seed ^= int64(runtime.RaftvizSeed);',
    ),
    "Mutex": Patch(
        "sync/mutex.go",
        _IMPORTS_RUNTIME.format("m", "Mutex", "Lock") + _NEXT_METHOD.format("Unlock"),
        rf'\1; import "runtime"\2{_ON_LOCK}\3{_ON_UNLOCK}'.format("m"),
    ),
    "RWMutex": Patch(
        "sync/rwmutex.go",
        _IMPORTS_RUNTIME.format("rw", "RWMutex", "RLock")
        + "".join(map(_NEXT_METHOD.format, ("RUnlock", "Lock", "Unlock"))),
        rf'\1; import "runtime"\2{_ON_LOCK}\3{_ON_UNLOCK}\4{_ON_LOCK}\5{_ON_UNLOCK}'.format("rw"),
    ),
    "senders": Patch(
        "runtime/chan.go",
        r"(?m)^func (?:send|recv)\(c \*hchan, sg \*sudog, .*\{$",
        r"\g<0> raftvizOnHandOver(c, sg);",
    ),
    "busy loops": Patch(
        "runtime/signal_unix.go",
        r"(?ms)^func sighandler\(.*?if sig == _SIGPROF \{",
        r"\g<0> raftvizOnTick();",
    ),
}
"""The changes that make a program repeatable and observable. A slow test shows that each is
necessary."""

_ANY = r"(?:any\b|interface ?\{\})"
_ADDED = rf"(?:, \w+ (?!{_ANY})[^,()]+)*"
"""The parameters that a student has added to a method, unless their type is ``any``."""
_CALL = re.compile(
    r"^func \((\w+) \*ClientEnd\) Call"
    rf"\((\w+) string{_ADDED}, (\w+) {_ANY}{_ADDED}, (\w+) {_ANY}{_ADDED}\).*\{{",
    re.M,
)
"""The first line of ``ClientEnd.Call``. The groups are its receiver and the course's parameters."""
_SAVE = re.compile(
    r"^func \(\w+ \*Persister\) Save\w*\([^)]*?(?:,\s*(\w+) \[\]byte)?,?\s*\)[^{\n]*\{", re.M
)
"""The signature of a method that saves. The group is its parameter for the snapshot, if any."""
_SAVE_HOOKS = "var RaftvizOnSave, RaftvizOnSnapshot = func() {}, func([]byte) {}"
_DECODE = re.compile(r"(func \(\w+ \*LabDecoder\) Decode\((\w+) [^)]*\)) error \{")
"""The first line of labgob's ``Decode``. The groups are all but its result, and its target."""
_DECODE_HOOKED = r"\1 (raftvizErr error) { defer func() { RaftvizOnDecode(\2, raftvizErr) }();"
_DECODE_HOOK = "package labgob\nvar RaftvizOnDecode = func(interface{}, error) {}\n"
_WATCH_DECODE = "\nfunc init() { labgob.RaftvizOnDecode = onDecode }\n"
_PACKAGE_CLAUSE = re.compile(r"^package \w+", re.MULTILINE)


def go_overlay(goroot: Path) -> Overlay:
    """Return the changes to Go's library. Raises LookupError with a patch that does not apply."""
    library = goroot / "src"
    texts = {
        library / "runtime/time_fake.go": read(_HOME / "time_fake.go"),
        library / "runtime/raftviz.go": read(_HOME / "goroutines.go"),
    }
    for name, patch in PATCHES.items():
        file = library / patch.file
        text = texts.get(file) or (read(file) if file.is_file() else "")
        texts[file], matches = re.subn(patch.pattern, patch.replacement, text)
        if not matches:
            raise LookupError(name)
    return {**texts}


def lab_overlay(skeleton: Skeleton) -> Overlay:
    """Return the harness, and the changes that connect the skeleton to it. Raises GoLabError."""
    overlay = _harness(skeleton)
    if tester := skeleton.tester:
        overlay |= without_tester(skeleton, tester)
        _add_file(
            overlay, tester, "\n".join(["package tester", *idle_annotations(tester).values()])
        )
    _hook_calls(overlay, skeleton.source / "labrpc")
    _hook_saves(overlay, tester or skeleton.raft)
    if labgob := skeleton.labgob:
        _rewrite(overlay, labgob, _DECODE, _DECODE_HOOKED)
        _add_file(overlay, labgob, _DECODE_HOOK)
    return overlay


def _rewrite(
    overlay: Overlay,
    package: Path,
    pattern: re.Pattern[str],
    replacement: str | Callable[[re.Match[str]], str],
) -> list[Path]:
    """Replace a pattern in whichever files of a package have it, and return those."""
    changed = []
    for file in go_files(package):
        text = overlay.get(file, read(file))
        if text and pattern.search(text):
            overlay[file] = pattern.sub(replacement, text)
            changed.append(file)
    return changed


def _add_file(overlay: Overlay, package: Path, text: str) -> None:
    """Add a file to a package, under a name that no other has."""
    candidates = (package / f"{ADDED_FILE}{number}.go" for number in count(1))
    unused = next(file for file in candidates if file not in overlay and not file.exists())
    overlay[unused] = text


def _hook_calls(overlay: Overlay, labrpc: Path) -> None:
    """Make ``ClientEnd.Call`` call the harness. Raises GoLabError."""
    if not _rewrite(overlay, labrpc, _CALL, r"\g<0> return RaftvizCall(\1, \2, \3, \4);"):
        raise GoLabError(f"expected the course's method ClientEnd.Call in {labrpc}")
    _add_file(overlay, labrpc, read(_HOME / "labrpc_hook.go"))


def _hook_saves(overlay: Overlay, package: Path) -> None:
    """Make the Persister tell the harness what Raft saves. Raises GoLabError."""
    changed = _rewrite(overlay, package, _SAVE, _hooked_save)
    clause = _PACKAGE_CLAUSE.search(read(changed[0])) if changed else None
    if clause is None:
        raise GoLabError(f"expected the course's Persister, with a method Save, in {package}")
    _add_file(overlay, package, f"{clause[0]}\n{_SAVE_HOOKS}\n")


def _hooked_save(first_line: re.Match[str]) -> str:
    snapshot = first_line[1]
    on_snapshot = f" RaftvizOnSnapshot({snapshot});" if snapshot else ""
    return f"{first_line[0]} RaftvizOnSave();{on_snapshot}"


def _harness(skeleton: Skeleton) -> Overlay:
    """Return the files of the main package, with the placeholders of ``lab.go`` filled in."""
    source = skeleton.source
    tester = skeleton.tester
    values = {
        "labgob": skeleton.gob_import_path,
        "labrpc": skeleton.import_path(source / "labrpc"),
        "raft": skeleton.import_path(skeleton.raft),
        "persister": skeleton.import_path(tester or skeleton.raft),
        "source": source.as_posix(),
        "raft_folder": skeleton.raft.as_posix(),
        "harness_folder": (skeleton.raft / HARNESS).as_posix(),
        "asks_to_install": skeleton.asks_to_install,
        "rejects_repeats": skeleton.rejects_repeats,
        "is_start_stub": skeleton.is_start_stub,
        "is_snapshot_stub": skeleton.is_snapshot_stub,
    }
    texts = {file.name: read(file) for file in (_HOME / "harness").glob("*.go")}
    escaped = {name: _escape(str(value)) for name, value in values.items()}
    texts["lab.go"] = Template(texts["lab.go"]).substitute(escaped)
    if skeleton.labgob:
        texts["lab.go"] += _WATCH_DECODE
    folder = skeleton.raft / HARNESS
    strays: Overlay = dict.fromkeys(go_files(folder))
    return strays | {folder / name: text for name, text in texts.items()}


def _escape(text: str) -> str:
    """Return text as it must stand between the quotes of a Go string."""
    quoted = json.dumps(text, ensure_ascii=False)
    return quoted[1:-1]
