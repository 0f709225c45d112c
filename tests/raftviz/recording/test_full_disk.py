"""A recording that breaks off causes exactly one warning, and the lab keeps running."""

import errno
import io
import os
from pathlib import Path

import psutil
import pytest
from click.testing import CliRunner

from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.lab.fork import switchover
from raftviz.lab.launch import embedded
from raftviz.model.events import Warned
from raftviz.recording import chapters
from raftviz.recording.chapters import MAGIC, Recorder
from tests.support.deadline import DEADLINE
from tests.support.systems import linux_only
from tests.support.terminal import Explorer

WARNING = f"the recording ends here: {os.strerror(errno.ENOSPC)}"
SHORT_RUN = "wait leader != 0\nput x 1\n"
LONG_RUN = "load 200/s\nwait 2s\nload off\n"


class File(io.BytesIO):
    """A file on a disk that has room for ``capacity`` bytes."""

    capacity = float("inf")

    def write(self, raw):
        if self.tell() + len(raw) > self.capacity:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        return super().write(raw)

    def fill_disk(self):
        self.capacity = self.tell()


@pytest.fixture
def file(monkeypatch):
    file = File()
    monkeypatch.setattr(embedded, "recorder_for", lambda *_: Recorder(file))
    return file


@pytest.fixture
def no_timed_flush(monkeypatch):
    """Make the moment of each write independent of the host's speed."""
    monkeypatch.setattr(chapters, "PIECE_SECONDS", DEADLINE)
    monkeypatch.setattr(switchover, "PIECE_SECONDS", DEADLINE)


@pytest.mark.usefixtures("no_timed_flush")
@pytest.mark.thorough_variants
@pytest.mark.parametrize("flags", [[], ["--json"]], ids=["text", "json"])
@pytest.mark.parametrize(
    ("script", "capacity", "is_event"),
    [
        pytest.param(SHORT_RUN, 2_000, False, id="at the end"),
        pytest.param(SHORT_RUN, len(MAGIC), False, id="at the start"),
        pytest.param(LONG_RUN, 2_000, True, id="in the middle"),
        pytest.param(f"{LONG_RUN}fork 1s\n", 2_000, True, id="before a fork"),
        pytest.param(f"{SHORT_RUN}fork 100ms\n", 2_000, True, id="during a fork"),
    ],
)
def test_a_script_warns_once(file, script, capacity, is_event, flags, tmp_path):
    file.capacity = capacity
    options = ["--in-process", "--seed", "7", "--record", str(tmp_path / "run"), *flags]
    result = CliRunner().invoke(main, ["run", "-", *options], script, catch_exceptions=False)
    assert result.exit_code == 0
    assert result.stdout.count(WARNING) == is_event
    assert result.stderr.count(WARNING) == (bool(flags) or not is_event)


async def frozen_lab(start_lab):
    lab = await start_lab(servers=3, seed=1, record=Trusted(Path("run")))
    await lab.do("wait settled\nfreeze")
    return lab


async def test_a_frozen_lab_warns_without_another_command(file, start_lab):
    lab = await frozen_lab(start_lab)
    await lab.do("kill 1")
    file.fill_disk()
    await lab.do("kill 2")
    await lab.until(lambda _: lab.events_of(Warned))
    assert lab.events_of(Warned) == [Warned(WARNING)]


@pytest.mark.usefixtures("no_timed_flush")
@pytest.mark.parametrize("fails_in_undo", [True, False])
async def test_an_undo_neither_loses_nor_repeats_the_warning(file, start_lab, fails_in_undo):
    lab = await frozen_lab(start_lab)
    before_kill = lab.view.sequence
    await lab.do("kill 1")
    file.fill_disk()
    if not fails_in_undo:
        await lab.client.recall(before_kill)  # this flushes the recording
    await lab.do(f"fork event {before_kill}")
    await lab.do("kill 2")
    assert lab.events_of(Warned) == [Warned(WARNING)]


@linux_only("it limits the size of another process's files")
@pytest.mark.thorough_variants
@pytest.mark.parametrize("flags", [[], ["--in-process"]], ids=["processes", "in process"])
def test_the_explorer_warns_when_it_ends(flags, tmp_path):
    explorer = Explorer("--servers", "1", "--rate", "0", "--record", str(tmp_path / "run"), *flags)
    try:
        explorer.until(lambda: explorer.shows("1 of 1 up"))
        processes = explorer.processes()
        for process in processes["lab"] or processes["screen"]:
            process.rlimit(psutil.RLIMIT_FSIZE, (0, 0))
        explorer.press("q")
        assert explorer.exit_status(DEADLINE) == 0
        explorer.read(0)
        assert explorer.shows(f"warning: the recording ends here: {os.strerror(errno.EFBIG)}")
    finally:
        explorer.close()
