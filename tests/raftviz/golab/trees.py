"""Students' trees in each of the course's layouts, made of the stand-ins in ``programs/golab``."""

import shutil

from tests.support.paths import ROOT

SOURCES = ROOT / "tests" / "programs" / "golab"

_REQUIREMENT = "\nrequire example.invalid/charts v1.0.0\n"
COS_418 = 2016
"""The year of the skeleton from which Princeton's descends. It has no labgob and no snapshots."""
LAYOUTS = {
    COS_418: ("src", "module src\n\ngo 1.17\n"),
    2018: ("", None),
    2020: ("..", None),
    2021: ("6.824", "module 6.824\n\ngo 1.15\n"),
    2022: ("6.824", 'module "6.824"\n\ngo 1.15\n'),
    2024: ("6.5840", "module 6.5840\n\ngo 1.21\n"),
    2026: ("6.5840", f"module 6.5840\n\ngo 1.22\n{_REQUIREMENT}"),
}
"""For a year, the prefix of its imports and its ``go.mod``."""
_INGESTS = "func (cfg *config) ingestSnap() {}"
_TESTER_METHODS = {
    2021: "func (cfg *config) applierSnap() { cfg.rf.CondInstallSnapshot(0, 0, nil) }",
    2022: _INGESTS,
    2024: _INGESTS,
}
"""For a year, the method by which its ``config.go`` is recognised."""


def write_tree(root, year=2026):
    """Write a repository in the layout of a year, and return the folder of its Raft."""
    prefix, go_mod = LAYOUTS[year]
    source = root / "src"
    raft = source / ("raft1" if year >= 2025 else "raft")
    shutil.copytree(SOURCES / "raft", raft)
    for package in ("labrpc", "labgob", *["raftapi", "tester1"] * (year >= 2025)):
        shutil.copytree(SOURCES / package, source / package)
    if year < 2025:
        (raft / "server.go").unlink()
        shutil.copy(SOURCES / "before2025" / "course.go", raft)
        shutil.copy(SOURCES / "tester1" / "persister.go", raft)
        edit(raft / "persister.go", "package tester", "package raft")
        edit(raft / "course.go", '"6.5840/', f'"{prefix}/' if prefix else '"')
    if year < 2023:
        edit(raft / "persister.go", "Save(", "SaveStateAndSnapshot(")
        edit(raft / "course.go", "Save(", "SaveStateAndSnapshot(")
    if year < 2021:  # each student invents the fields for snapshots
        for name in ("course.go", "dictator.go", "keeper.go"):
            edit(raft / name, "SnapshotIndex", "LastIncluded")
    if year == COS_418:
        _remove_later_additions(raft)
    if year in _TESTER_METHODS:
        tester = f"package raft\n\ntype config struct{{ rf facade }}\n\n{_TESTER_METHODS[year]}\n"
        (raft / "config.go").write_text(tester)
    if go_mod:
        (source / "go.mod").write_text(go_mod)
    return raft


def _remove_later_additions(raft):
    """Give a tree the encoder, the ApplyMsg and the Persister of COS 418."""
    shutil.rmtree(raft.parent / "labgob")
    course = raft / "course.go"
    appliers = raft / "dictator.go", raft / "keeper.go"
    edit(course, '"src/labgob"', 'labgob "encoding/gob"')
    for file in appliers:
        edit(file, "CommandValid: true, ", "")
    edit(course, "CommandValid, ", "")
    for file in (course, *appliers):
        edit(file, "CommandIndex", "Index")
        edit(file, "SnapshotValid", "UseSnapshot")
    edit(course, "SaveStateAndSnapshot(state, snapshot)", "SaveRaftState(state)")
    edit(
        raft / "persister.go",
        "SaveStateAndSnapshot(state, snapshot []byte) { p.state, p.snapshot = state, snapshot }",
        "SaveRaftState(state []byte) { p.state = state }",
    )


def edit(file, old, new):
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def contents(root):
    """Return the bytes of every file below a folder, and None for every folder."""
    return {path: path.read_bytes() if path.is_file() else None for path in root.rglob("*")}


def place(name):
    """Return the ``file:line`` of the line that has the comment ``// place: NAME``."""
    (found,) = (
        f"{file.name}:{number}"
        for file in (SOURCES / "raft").iterdir()
        for number, line in enumerate(file.read_text().splitlines(), 1)
        if line.endswith(f"// place: {name}")
    )
    return found
