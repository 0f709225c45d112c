"""The two ways to start server processes give the same run."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.lab.backends import spawner
from raftviz.lab.backends.launcher import START_METHOD, start_method
from tests.support.systems import needs_zygote

SCRIPT = """
    put x 1
    pause 1
    wait 400ms
    resume 1
    wait settled
    stop leader
    wait leader != 0
    restart all
    kill 2
    restart 2
    wait settled
"""


@pytest.mark.slow
@needs_zygote
def test_spawned_servers_give_the_same_events_as_forked_ones(monkeypatch):
    monkeypatch.setattr(spawner, "SPARES", 1)
    events = {}
    for method in ("fork", "spawn"):
        monkeypatch.setenv(START_METHOD, method)
        options = ["--seed", "1", "--servers", "3", "--comparable"]
        result = CliRunner().invoke(main, ["run", "-", *options], input=SCRIPT)
        assert result.exit_code == 0, result.stderr
        events[method] = result.stdout.splitlines()
    assert events["spawn"] == events["fork"]
    assert any("killed (SIGKILL)" in event for event in events["spawn"])
    assert any("exit status 0" in event for event in events["spawn"])


def test_an_unknown_start_method_is_refused(monkeypatch):
    monkeypatch.setenv(START_METHOD, "clone")
    with pytest.raises(OSError, match="expected 'fork' or 'spawn', found 'clone'"):
        start_method()
