"""A machine reaches its server's copy of a file by any route."""

import sqlite3
from contextlib import closing

import pytest

from tests.raftviz.own_machine.test_cluster import run
from tests.raftviz.own_machine.test_projects import contents_of, create

pytestmark = [pytest.mark.processes, pytest.mark.usefixtures("forked_machines")]

MACHINES = """
import contextlib, io, os, pathlib, sqlite3, subprocess, tarfile
from raft import StateMachine

DATA = pathlib.Path(__file__).resolve().with_name("data")

class Stateless(StateMachine):
    def apply(self, index, command):
        self.use_files(command)
        return b"ok"

    def query(self, query):
        return b""

    def snapshot(self):
        return b""

    def restore(self, snapshot):
        pass

class ChecksPaths(Stateless):
    def use_files(self, command):
        for name in "large", "many/0", "alias":
            assert (DATA / name).resolve(strict=True).is_relative_to(DATA)
        assert not (DATA / "escape").resolve().is_relative_to(DATA)
        assert (DATA / "alias").is_symlink()
        assert not (DATA / "large").is_symlink()
        assert tarfile.open(fileobj=io.BytesIO(), mode="w").gettarinfo("data/large").isfile()
        os.close(os.open("data/large", os.O_RDONLY | os.O_NOFOLLOW))

class StartsChildren(Stateless):
    def use_files(self, command):
        for file in "data/large", "data/alias", "shared/file", "../shared/file", "$PWD/data/large":
            subprocess.run(f"echo changed >> {file}", shell=True, check=True)
        for file in "../beside", ".git/HEAD", "node_modules/cache", ".venv/pyvenv.cfg":
            subprocess.run(f"echo changed >> {file}", shell=True)

class Attaches(Stateless):
    def use_files(self, command):
        with contextlib.closing(sqlite3.connect(":memory:", isolation_level=None)) as database:
            database.execute("attach 'large.db' as shop")
            database.execute("delete from shop.latest")

class WritesResolvedPath(Stateless):
    def use_files(self, command):
        (DATA / "large").resolve().write_bytes(command)

class ReadsDatabase(Stateless):
    file = "large.db"

    def __init__(self):
        self._reader = sqlite3.connect(f"file:{self.file}?mode=ro", uri=True)

    def use_files(self, command):
        with contextlib.closing(sqlite3.connect(self.file, isolation_level=None)) as writer:
            writer.execute("update latest set command = ?", [command])
            assert self._reader.execute("select * from latest").fetchall() == [(command,)]

class RestoresDatabase(ReadsDatabase):
    def restore(self, snapshot):
        self.use_files(b"restored")

class RestoresDatabaseWithLog(RestoresDatabase):
    file = "wal.db"

class FollowsFile(Stateless):
    def __init__(self):
        self._reader = open(DATA / "large", "rb")
        self._reader.seek(0, os.SEEK_END)

    def use_files(self, command):
        with open(DATA / "large", "ab") as writer:
            writer.write(command)
        added = self._reader.read()
        assert command in added and b"x" not in added

class RestoresFollowedFile(FollowsFile):
    def restore(self, snapshot):
        self.use_files(b"restored")

class WritesToFirstServer(Stateless):
    def use_files(self, command):
        if "/s2/" in str(DATA):  # as if S1's snapshot had held the path
            pathlib.Path(str(DATA).replace("/s2/", "/s1/"), "large").write_bytes(command)
"""


def create_project(folder):
    create(folder.parent, {"beside": "mine", "shared/file": "mine"})
    create(folder, {"machines.py": MACHINES, "data/large": "x" * 70_000, "data/many/0": ""})
    create(folder, {".git/HEAD": "", "node_modules/cache": "", ".venv/pyvenv.cfg": ""})
    (folder / "shared").symlink_to("../shared")
    (folder / "data/alias").symlink_to("large")
    (folder / "data/escape").symlink_to("../large.db")
    create_database(folder / "large.db", journal_mode="delete")
    create_database(folder / "wal.db", journal_mode="wal")


def create_database(file, journal_mode):
    with closing(sqlite3.connect(file)) as database:
        database.execute(f"pragma journal_mode = {journal_mode}")
        database.execute("create table latest as select '' as command")


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "name",
    [
        "StartsChildren",
        "Attaches",
        "ChecksPaths",
        "WritesResolvedPath",
        "ReadsDatabase",
        "RestoresDatabase",
        "RestoresDatabaseWithLog",
        "FollowsFile",
        "RestoresFollowedFile",
        "WritesToFirstServer",
    ],
)
def test_a_machine_that_uses_files_passes_and_changes_none_of_the_users(name, tmp_path):
    create_project(tmp_path / "project")
    before = contents_of(tmp_path)
    script = "propose a; kill 2; restart 2; wait settled; propose b"
    result = run(f"machines.py:{name}", script, cwd=tmp_path / "project")
    assert result.returncode == 0, result.stdout + result.stderr
    assert contents_of(tmp_path) == before
