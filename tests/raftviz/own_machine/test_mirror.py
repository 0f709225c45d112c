"""What a server's mirror copies, at its start and before a write."""

import errno
import os
import sqlite3
import subprocess
import sys
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from raftviz.own_machine.accesses import MAX_READ_ONLY_DATABASE, accesses_of
from raftviz.own_machine.guard import MachineError
from raftviz.own_machine.linked_mirror import DEFAULT_BUDGET, CopyBudget, LinkedMirror
from raftviz.own_machine.loading import _move_to_mirror
from raftviz.own_machine.mirror import MirrorWithoutLinks
from tests.raftviz.own_machine.test_projects import contents_of, create

SMALL_BUDGET = CopyBudget(
    max_entries=20, max_bytes=64 * 1024, max_nearest_entries=8, max_small_file_bytes=16
)
LARGE = "x" * (SMALL_BUDGET.max_bytes + 1)


@pytest.fixture
def project(tmp_path, monkeypatch):
    folder = tmp_path / "project"
    create(folder, {"machine.py": "", "data/small": "old", "data/large": LARGE})
    monkeypatch.chdir(folder)
    return folder


def start(project, budget=SMALL_BUDGET):
    os.chdir(project)
    server = project.with_name("server")
    mirror = LinkedMirror(server / "files", server / "inventory", budget)
    mirror.start(project / "machine.py")
    return mirror


def announce(mirror, event, *arguments):
    for access in accesses_of(event, arguments):
        mirror.prepare(access)


def write(mirror, name, text):
    announce(mirror, "open", name, "w", os.O_WRONLY)
    Path(name).write_text(text)


def links_in(folder):
    return {path.name for path in Path(folder).iterdir() if path.is_symlink()}


def test_an_ordinary_project_is_copied_whole(project):
    create(project, {"data/app.log": "x" * 300_000})
    create(project, {f"data/{number}": "" for number in range(300)})
    start(project, DEFAULT_BUDGET)
    assert links_in(".") == links_in("data") == set()


@pytest.mark.parametrize(
    ("files", "is_partial"),
    [
        ({}, False),
        ({".git/HEAD": LARGE, ".venv/pyvenv.cfg": "", "__pycache__/a.pyc": ""}, False),
        ({"data/large": LARGE}, True),
        ({f"data/{number}": "" for number in range(SMALL_BUDGET.max_entries)}, True),
        ({str(number): "" for number in range(SMALL_BUDGET.max_entries)}, True),
    ],
    ids=["small", "tools", "large file", "large folder", "many files at the top"],
)
def test_a_mirror_knows_whether_the_project_was_copied_whole(project, files, is_partial):
    create(project, {"data/large": "", **files})
    assert start(project).is_partial == is_partial


@pytest.mark.parametrize(("code", "names_remedy"), [(errno.ENOSPC, True), (errno.EACCES, False)])
def test_only_a_lack_of_space_names_tmpdir(project, monkeypatch, code, names_remedy):
    def fail(*_):
        raise OSError(code, os.strerror(code))

    monkeypatch.setattr("shutil.copy2", fail)
    monkeypatch.setattr(sys, "path", list(sys.path))
    mirror = LinkedMirror(project.with_name("files"), project.with_name("inventory"))
    with pytest.raises(MachineError, match="failed to copy") as failure:
        _move_to_mirror(project / "machine.py", mirror)
    assert ("TMPDIR" in str(failure.value)) == names_remedy


def test_the_smallest_files_are_copied_until_the_budget_is_spent(project):
    create(project, {"sizes/a": "x" * 50, "sizes/b": "x" * 40, "sizes/c": "x" * 30})
    start(project, SMALL_BUDGET._replace(max_bytes=100))
    assert links_in("sizes") == {"a"}


def test_a_large_folder_does_not_take_the_room_of_a_small_one(project):
    all_the_room = SMALL_BUDGET.max_entries - len(["assets", "data", "machine.py"])
    create(project, {f"assets/{number}": "" for number in range(all_the_room)})
    create(project, {f"data/{number}": "" for number in range(SMALL_BUDGET.max_nearest_entries)})
    start(project)
    assert links_in(".") == {"assets"}


def test_deep_folders_do_not_take_the_room_of_one_at_the_top(project):
    create(project, {"deep/" * SMALL_BUDGET.max_entries + "file": ""})
    start(project)
    assert links_in(".") == set()


def test_many_smaller_files_do_not_take_the_room_of_a_small_one_at_the_top(project):
    create(project, {f"icons/{number}": "x" * 10 for number in range(10)})
    create(project, {"state": "x" * 11})
    start(project, SMALL_BUDGET._replace(max_bytes=100))
    assert links_in(".") == set()


def test_the_budget_has_room_for_all_that_0_15_copied():
    assert DEFAULT_BUDGET.max_nearest_entries == 200
    assert DEFAULT_BUDGET.max_small_file_bytes == 256 * 1024
    assert DEFAULT_BUDGET.max_bytes >= 200 * 256 * 1024


def test_a_file_and_the_users_link_to_it_count_once(project):
    create(project, {"sizes/a": "x" * 50, "sizes/b": "x" * 40})
    (project / "alias").symlink_to("sizes/b")
    start(project, SMALL_BUDGET._replace(max_bytes=100))
    assert links_in("sizes") == set()


def test_a_restart_keeps_a_database_whose_changes_are_only_in_its_log(project):
    mirror = start(project)
    announce(mirror, "sqlite3.connect", "data/large")
    Path("data/large-wal").write_text("a commit before any checkpoint")
    (project / "data/large").write_text("the user's new database")
    start(project)
    assert Path("data/large").read_text() == LARGE


def test_a_restart_shows_the_users_edits_unless_the_server_changed_the_file(project):
    create(project, {"edited": "old", "deleted": "old", "consumed": "old"})
    start(project)
    Path("data/small").write_text("the server's")
    Path("consumed").unlink()
    assert (project / "data/small").read_text() == "old"
    create(project, {"edited": "new", "added": "new", "data/small": "new"})
    (project / "deleted").unlink()
    start(project)
    assert sorted(os.listdir()) == ["added", "data", "edited", "machine.py"]
    assert Path("edited").read_text() == "new"
    assert Path("data/small").read_text() == "the server's"


@pytest.mark.parametrize(
    ("name", "stays_link"),
    [
        ("file:data/large?immutable=1", True),
        ("file:data/large?mode=ro", True),
        ("data/large", False),
        ("/{cwd}/data/large", False),
    ],
)
def test_a_large_database_is_copied_only_for_a_writer(project, name, stays_link):
    mirror = start(project)
    announce(mirror, "sqlite3.connect", name.format(cwd=Path.cwd()))
    assert Path("data/large").is_symlink() == stays_link


@pytest.mark.parametrize(
    ("size", "stays_link"),
    [(SMALL_BUDGET.max_bytes + 1, False), (MAX_READ_ONLY_DATABASE + 1, True)],
)
def test_a_database_in_wal_mode_is_copied_for_a_reader_up_to_a_limit(project, size, stays_link):
    with closing(sqlite3.connect("wal.db")) as database:
        database.execute("pragma journal_mode = wal")
    os.truncate("wal.db", size)
    announce(start(project), "sqlite3.connect", "file:wal.db?mode=ro")
    assert Path("wal.db").is_symlink() == stays_link


@pytest.mark.parametrize("name", ["locked.db", "{project}/locked.db"])
def test_a_new_reader_leaves_a_writer_its_lock(project, name):
    mirror = start(project)
    file = name.format(project=project)
    rival = f"import sqlite3; sqlite3.connect({file!r}, timeout=0).execute('begin immediate')"
    with closing(sqlite3.connect(file)) as writer:
        writer.execute(f"create table padding as select zeroblob({SMALL_BUDGET.max_bytes})")
        writer.execute("begin immediate")
        announce(mirror, "sqlite3.connect", f"file:{file}?mode=ro")
        result = subprocess.run([sys.executable, "-c", rival], capture_output=True, check=False)
    assert b"database is locked" in result.stderr


def test_without_links_a_reader_of_a_database_opens_the_servers_copy(project):
    mirror = MirrorWithoutLinks(project.with_name("files"))
    announce(mirror, "sqlite3.connect", "file:data/large?mode=ro")
    assert Path("data/large").samefile(mirror.mirrored(project / "data/large"))


def open_reader(mirror, path):
    announce(mirror, "open", path, "r", os.O_RDONLY)
    return path.open()


@pytest.mark.parametrize("routes", ["direct", "link", "direct link", "link direct"])
def test_only_the_readers_of_a_link_see_the_servers_write(project, routes):
    paths = {"direct": project / "data/large", "link": Path("data/large")}
    beginnings = {"direct": "xxx", "link": "new"}
    mirror = start(project)
    with ExitStack() as files:
        readers = {
            route: files.enter_context(open_reader(mirror, paths[route]))
            for route in routes.split()
        }
        write(mirror, "data/large", "new")
        for route, reader in readers.items():
            assert reader.read(3) == beginnings[route]


def test_a_closed_reader_of_the_users_file_does_not_affect_the_links_reader(project):
    mirror = start(project)
    open_reader(mirror, project / "data/large").close()
    with open_reader(mirror, Path("data/large")) as reader:
        assert Path("data/large").is_symlink()
        write(mirror, "data/large", "new")
        assert reader.read() == "new"


def test_a_write_through_the_users_link_reaches_the_copy_of_its_target(project):
    (project / "current").symlink_to("data")
    (project / "cycle").symlink_to("cycle")
    before = contents_of(project)
    write(start(project), "current/large", "new")
    assert Path("data/large").read_text() == "new"
    assert contents_of(project) == before


def test_a_search_enters_a_folder_that_was_too_large_to_copy(project):
    create(project, {f"many/{number}.rule": "" for number in range(SMALL_BUDGET.max_entries)})
    mirror = start(project)
    assert Path("many").is_symlink()
    announce(mirror, "os.scandir", ".")
    assert len(list(Path().rglob("*.rule"))) == SMALL_BUDGET.max_entries


def test_only_the_visible_files_of_a_home_folder_are_copied(project, monkeypatch):
    monkeypatch.setenv("HOME", str(project))
    create(project, {".hidden": "", "notes": ""})
    start(project)
    assert links_in(".") == {".hidden", "data"}


def test_without_links_a_server_moves_at_its_first_write(project):
    before = contents_of(project)
    mirror = MirrorWithoutLinks(project.with_name("files"))
    mirror.start(project / "machine.py")
    announce(mirror, "open", "data/small", "r", os.O_RDONLY)
    assert Path.cwd() == project
    write(mirror, "data/large", "new")
    announce(mirror, "open", "data/small", "r", os.O_RDONLY)
    assert contents_of(Path("data")) == {Path("data/small"): b"old", Path("data/large"): b"new"}
    assert contents_of(project) == before
