"""The wait for a run's processes leaves their exit statuses to the test."""

import os
import subprocess
import sys

from tests.support import processes

EXITS_AT_END_OF_INPUT = "import sys; print(flush=True); sys.stdin.read(); sys.exit(7)"


def test_a_child_that_exits_during_the_wait_keeps_its_status(tmp_path, monkeypatch):
    of_run = processes.of_run
    with subprocess.Popen(
        [sys.executable, "-c", EXITS_AT_END_OF_INPUT],
        env={**os.environ, "TMPDIR": str(tmp_path)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as child:
        child.stdout.readline()

        def find_and_end(temporary):
            found = of_run(temporary)
            child.stdin.close()
            return found

        monkeypatch.setattr(processes, "of_run", find_and_end)
        processes.assert_all_exit(tmp_path)
        assert child.wait() == 7
