"""Which calls of a machine fail, because they would change a file of the user's."""

import os
import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

import pytest

from tests.raftviz.own_machine.test_cluster import run, run_as_program
from tests.raftviz.own_machine.test_projects import create

pytestmark = [pytest.mark.processes, pytest.mark.usefixtures("forked_machines")]

REFUSED = [
    "open(FILE, 'w')",
    "open(FILE, 'r+')",
    "open(MINE / 'new', 'x')",
    "os.open(FILE, os.O_RDONLY | os.O_TRUNC)",
    "os.truncate(FILE, 0)",
    "FILE.chmod(0o600)",
    "FILE.touch()",
    "FILE.unlink()",
    "FILE.rename('taken')",
    "os.replace('own', FILE)",
    "shutil.copy('own', FILE)",
    "shutil.move(FILE, 'taken')",
    "shutil.rmtree(MINE)",
    "(MINE / 'empty').rmdir()",
    "(MINE / 'new').mkdir()",
    "(MINE / 'new').symlink_to('own')",
    "os.link(FILE, 'hard')",
    "os.remove('file', dir_fd=os.open(MINE, os.O_RDONLY))",
    "os.symlink(FILE, 'soft'); open('soft', 'w')",
    "os.symlink(MINE, 'folder'); os.remove('folder/file')",
    "open('../' * 50 + str(FILE), 'w')",
    "sqlite3.connect(MINE / 'shop.db')",
    "sqlite3.connect((MINE / 'shop.db').as_uri(), uri=True)",
    "tempfile.mkstemp(dir=MINE)",
]
ALLOWED = [
    "FILE.read_text()",
    "shutil.copy(FILE, 'copy')",
    "sqlite3.connect(f'file:{MINE}/shop.db?mode=ro', uri=True).execute('select * from orders')",
    "MINE.mkdir(exist_ok=True)",
    "(MINE / 'absent').unlink(missing_ok=True)",
    "os.symlink(FILE, 'link'); os.rename('link', 'moved'); os.remove('moved')",
    "open(os.devnull, 'w').close()",
    "open('/dev/stdout', 'a').close()",
    "tempfile.TemporaryFile().close()",
    "tempfile.NamedTemporaryFile(dir='/tmp').close()",
    "with tempfile.TemporaryDirectory() as name: sqlite3.connect(f'{name}/a').execute('vacuum')",
    "Path(tempfile.gettempdir(), 'fixed').write_text('')",
    "multiprocessing.Lock()",
    "multiprocessing.Value('i')",
]

MACHINE = """
import multiprocessing, os, shutil, sqlite3, tempfile, threading
from pathlib import Path
from raft import StateMachine

MINE = Path({mine!r})
FILE = MINE / "file"

def outcome(call):
    try:
        exec(call)
    except OSError as error:
        return "refused" if "use a relative path" in str(error) else error
    return "allowed"

class Tries(StateMachine):
    def apply(self, index, command):
        for call in {calls!r}:
            print(call, "is", outcome(call))
        return b""

    def query(self, query):
        return b""

    def snapshot(self):
        return b""

    def restore(self, snapshot):
        pass

def write_between_calls():
    while True:
        outcome("FILE.write_text('changed')")
        threading.Event().wait(0.005)

threading.Thread(target=write_between_calls, daemon=True).start()
"""


def statuses_in(folder):
    statuses = {path: path.lstat() for path in folder.rglob("*")}
    return {path: (status.st_size, status.st_ctime_ns) for path, status in statuses.items()}


def test_a_machine_changes_only_its_copy_and_temporary_files(tmp_path):
    mine, project = tmp_path / "mine", tmp_path / "project"
    machine = MACHINE.format(mine=str(mine), calls=ALLOWED + REFUSED)
    create(tmp_path, {"mine/file": "mine", "project/own": "", "project/tries.py": machine})
    (mine / "empty").mkdir()
    with closing(sqlite3.connect(mine / "shop.db")) as database:
        database.execute("create table orders(seat)")
    before = statuses_in(mine)
    result = run_as_program("tries.py:Tries", "propose a; wait 100ms", servers=1, cwd=project)
    assert statuses_in(mine) == before
    for call in ALLOWED:
        assert f"{call} is allowed" in result.stdout
    for call in REFUSED:
        assert f"{call} is refused" in result.stdout


@pytest.mark.skipif(not os.access("/dev/shm", os.W_OK), reason="needs /dev/shm")
def test_a_file_below_dev_is_no_device(tmp_path):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as mine:
        file = Path(mine, "file")
        file.write_text("mine")
        create(tmp_path, {"tries.py": MACHINE.format(mine=mine, calls=["FILE.unlink()"])})
        result = run("tries.py:Tries", "propose a", servers=1, cwd=tmp_path)
        assert file.read_text() == "mine"
    assert "FILE.unlink() is refused" in result.stdout
