"""Programs written for earlier releases run, and each deprecated use warns at its own line."""

import asyncio
import dataclasses
import inspect
import json
import pkgutil
import subprocess
import sys
from contextlib import contextmanager
from importlib import import_module, reload
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from pathlib import Path
from random import Random
from types import ModuleType, SimpleNamespace
from unittest.mock import AsyncMock

import pytest

import raft
from raft.cli import command_line
from raft.clock import VirtualClock
from raft.core import Config, Core, HardState
from raft.deprecated import lookup, modules
from raft.deprecated.rows import Attribute, Call, Module, Name
from raft.deprecated.table import DEPRECATED
from raft.machine.sessions import OpenSession, Perform, decode_request
from raft.security.certificate import Holder, Subject
from raft.testing import Network
from raft.transport import Identity, Listener, PeerLink
from raft.wire.encoding import encode
from raftviz.lesson import Advice, Step
from tests.support.deadline import DEADLINE

SETTINGS = (Config(1, (1,)), "cluster", b"s" * 32, "127.0.0.1:0")
MOVED_MODULES = [row.old for row in DEPRECATED if isinstance(row, Module)]


def rows(kind):
    return [pytest.param(row, id=next(iter(row))) for row in DEPRECATED if isinstance(row, kind)]


@contextmanager
def deprecated(replacement):
    """Expect warnings that name the replacement and point at this file."""
    with pytest.warns(DeprecationWarning, match="is deprecated; use") as caught:
        yield
    assert any(replacement in str(w.message).partition("; use ")[2] for w in caught)
    assert {warning.filename for warning in caught} == {__file__}


@pytest.fixture(autouse=True)
def _forget_moved_modules():
    """A module warns only when it is first imported."""

    def forget():
        for name in MOVED_MODULES:
            if name in sys.modules and isinstance(sys.modules[name].__loader__, modules._Forwarder):
                del sys.modules[name]
                parent, _, child = name.rpartition(".")
                if parent in sys.modules:
                    vars(sys.modules[parent]).pop(child, None)

    forget()
    yield
    forget()


def test_the_table_is_a_list_of_distinct_pairs():
    pairs = dict(map(tuple, DEPRECATED))
    assert len(pairs) == len(DEPRECATED)
    assert pairs["raft.RefusedError"] == "raft.AccessDeniedError"


@pytest.mark.parametrize("row", rows(Module))
def test_a_moved_module_has_the_names_of_the_new_one(row):
    new = import_module(row.kept_in or row.new)
    forwarded = lookup.forwarded_names()[row.old]
    name = next(n for n, v in vars(new).items() if n in forwarded and not isinstance(v, ModuleType))
    with deprecated(row.new):
        assert getattr(import_module(row.old), name) is getattr(new, name)


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
@pytest.mark.parametrize("row", rows(Module))
def test_a_moved_module_gains_no_name_from_the_new_one(row, monkeypatch):
    monkeypatch.setattr(import_module(row.kept_in or row.new), "Unreleased", 1, raising=False)
    old = import_module(row.old)
    assert not hasattr(old, "Unreleased")
    assert "Unreleased" not in old.__all__


@pytest.mark.parametrize("row", rows(Name))
def test_an_old_name_gives_its_replacement(row):
    module, _, name = row.old.rpartition(".")
    with deprecated(row.new):
        assert getattr(import_module(module), name) is pkgutil.resolve_name(row.kept_in or row.new)


@pytest.mark.parametrize("row", rows(Call))
def test_a_function_with_old_arguments_has_its_hook(row):
    target = pkgutil.resolve_name(row.function)
    assert f"{target.__module__}.{target.__qualname__}" == row.function
    assert hasattr(target.__init__ if isinstance(target, type) else target, "__wrapped__")


@pytest.mark.parametrize("row", rows(Attribute))
def test_a_class_with_old_attributes_has_its_hook(row):
    owner, _, name = row.old.rpartition(".")
    cls = pkgutil.resolve_name(owner)
    assert f"{cls.__module__}.{cls.__qualname__}" == owner
    assert isinstance(vars(cls)[name], property)


@pytest.mark.parametrize(
    "create",
    [
        lambda cls, callback: cls(5, remember=callback),
        lambda cls, callback: cls(5, others=None, remember=callback),
        lambda cls, callback: cls(5, {}, callback),
        lambda cls, callback: cls(5, {}, False, remember=callback),
        lambda cls, callback: dataclasses.replace(cls(5), remember=callback),
    ],
    ids=["keyword", "no others", "third", "fourth", "replace"],
)
def test_known_disks_takes_its_callback_as_every_release_did(create):
    with deprecated("KnownDisks"):
        from raft.server import KnownDisks
    records = []
    with pytest.warns(DeprecationWarning, match="use .*persist="):
        disks = create(KnownDisks, lambda record, first: records.append(record))
    disks.meet(2, 7)
    assert len(records) == 1
    assert (disks.mine, disks.others, disks.complete) == (5, {2: 7}, False)
    with deprecated("KnownDisks.persist"):
        disks.remember = print
        assert disks.remember is disks.persist is print


def test_a_subject_takes_its_holder_as_role():
    with deprecated("holder="):
        subject = Subject("cluster", role=Holder.SERVER, name="1")
    assert subject == Subject("cluster", Holder.SERVER, "1")


def test_the_old_helpers_of_transcripts_encode_requests():
    with deprecated("encode_request"):
        from raft.testing.tally import open_session, perform
    assert decode_request(open_session()) == OpenSession()
    assert decode_request(perform(3, 4, "x")) == Perform(3, 4, 1, b"x")


def test_the_old_observe_takes_one_address(monkeypatch):
    today = AsyncMock()
    monkeypatch.setattr("raft.client.connection.observe", today)
    with deprecated("raft.client.connection.observe"):
        from raft.watching import observe
    assert asyncio.run(observe(1, address="127.0.0.1:1", identity="me")) is today.return_value
    today.assert_awaited_once_with(1, ["127.0.0.1:1"], "me")


def test_a_router_has_its_old_methods():
    with deprecated("Router"):
        from raft.client import Router
    router = Router({1: "127.0.0.1:1"}, identity=None)
    with deprecated("Router.connection"):
        router.move(1, "127.0.0.1:2")
        assert router.addresses(1) == ("127.0.0.1:2",)
    with deprecated("Router.ask"):
        assert list(inspect.signature(router.ask_leader).parameters) == ["body", "timeout"]
        assert list(inspect.signature(router.learn).parameters) == ["members"]


def test_the_deterministic_loop_and_the_clock_have_their_old_members():
    with deprecated("raft.deterministic.lockstep"):
        from raft.server.held import ServerLoop
    loop, ran = ServerLoop(seed=1, process_id=2), []
    loop.call_later(1.0, ran.append, "timer")
    with deprecated("DeterministicLoop.run_ready"):
        loop.move_to(1.0)
        loop.work_off()
    assert ran == ["timer"]
    with deprecated("DeterministicLoop.rng"):
        loop.chance = rng = Random(3)
    assert loop.rng is rng
    with deprecated("VirtualClock.host_time"):
        assert VirtualClock(monotonic=loop.time).machine_time() == 1.0
    with deprecated("Multiplexer.disconnect_all"):
        loop.lines.break_all()
    with deprecated("DeterministicLoop.shutdown"):
        loop.end()
    assert loop.is_closed()


def test_one_row_moves_a_package(monkeypatch):
    table = (Module("raft.old", "raft.storage"), Module("raft.old.log", "raft.storage.wal"))
    monkeypatch.setattr(lookup, "DEPRECATED", table)
    monkeypatch.setattr(modules, "DEPRECATED", table)
    forwarded = {"raft.old": [], "raft.old.log": ["Wal"]}
    monkeypatch.setattr(lookup, "forwarded_names", lambda: forwarded)
    with deprecated("raft.storage.wal"):
        from raft.old.log import Wal
    assert Wal is raft.Wal


def test_a_finder_installed_later_takes_precedence(monkeypatch):
    """The page installs one for the modules of its second archive."""
    spec = ModuleSpec("raft.secret", None)
    later = SimpleNamespace(find_spec=lambda name, *_: spec if name == spec.name else None)
    monkeypatch.setattr(sys, "meta_path", [*sys.meta_path, later])
    assert find_spec("raft.secret") is spec


def test_unknown_names_fail_as_usual():
    with pytest.raises(ModuleNotFoundError, match=r"raft\.paxos"):
        import_module("raft.paxos")
    with pytest.raises(ImportError, match="cannot import name 'Paxos'"):
        from raft.wire import Paxos  # noqa: F401
    with pytest.raises(AttributeError, match="'ServerConfig' object has no attribute 'paxos'"):
        raft.ServerConfig(*SETTINGS).paxos  # noqa: B018
    with pytest.raises(TypeError, match="unexpected keyword argument 'paxos'"):
        raft.ServerConfig(*SETTINGS, paxos=True)


@pytest.mark.parametrize(
    ("module", "name"),
    [("raft", "RefusedError"), ("raft.core.core", "Refused"), ("raft.wire", "Copies")],
)
def test_a_star_import_binds_old_names_without_a_warning(module, name):
    namespace = {}
    exec(f"from {module} import *", namespace)
    assert isinstance(namespace[name], type)


def test_current_code_does_not_load_the_table():
    program = (
        "import sys; from raft.wire import frames; from raft.testing import Network\n"
        "network = Network(3); network.cut(1, 2); network.propose(1, b'x')\n"
        "assert 'raft.deprecated.table' not in sys.modules"
    )
    subprocess.run([sys.executable, "-W", "error", "-c", program], check=True, timeout=DEADLINE)


def test_a_moved_module_still_runs_as_a_program():
    transcript = min((Path(__file__).parents[1] / "raft" / "transcripts").glob("*.txt"))
    command = [sys.executable, "-m", "raft.testing.transcript", str(transcript)]
    run = subprocess.run(command, capture_output=True, text=True, check=True, timeout=DEADLINE)
    assert "as written" in run.stdout
    assert "use raft.testing.transcripts.transcript" in run.stderr


def test_the_core_takes_its_old_arguments():
    core = Core(Config(1, (1,)), HardState(), (), Random(1), 0.0)
    core.campaign(0.0)
    core.persisted(core.ready(0.0).number, 0.0)
    first = core.propose(b"new")
    with deprecated("propose(data)"):
        assert core.propose(b"x", 0.0) == first + 1
    with deprecated("propose(data)"):
        assert core.propose(data=b"x", now=0.0) == first + 2
    with deprecated("datas="):
        assert core.propose_all(commands=[b"x"]) == first + 3
    with deprecated("read_index(context)"):
        assert core.read_index(1, 0.0)


def test_a_type_error_from_inside_a_function_is_not_retried():
    with pytest.raises(TypeError, match="paxos") as caught:
        Network(3, paxos=True)
    assert "lookup.py" not in {entry.path.name for entry in caught.traceback}


def test_a_frame_is_decoded_by_its_old_keyword():
    message = raft.core.TimeoutNow(1, 2, 3)
    with deprecated("raft.wire.encoding.decode"):
        assert raft.wire.decode(data=encode(message)) == message


def test_attended_is_held():
    with deprecated("held="):
        config = raft.ServerConfig(*SETTINGS, attended=True)
    assert config.held
    with deprecated("held"):
        assert config.attended is True
    assert not dataclasses.replace(config, held=False).held


async def test_a_roster_screens_a_peer_without_the_time():
    server = raft.Server(raft.ServerConfig(*SETTINGS), raft.MemoryStore(), raft.Register())
    unknown = ("disk", "revision", "history", "process", "relocation")
    preamble = SimpleNamespace(src=2, address="127.0.0.1:1", **dict.fromkeys(unknown, 0))
    with deprecated("refusal(preamble, now)"):
        from raft.server import Roster

        assert Roster.refusal(server._roster, preamble) is None


async def test_a_server_takes_a_peer_by_id_and_address(monkeypatch):
    server = raft.Server(raft.ServerConfig(*SETTINGS), raft.MemoryStore(), raft.Register())
    attached = []
    monkeypatch.setattr(type(server._links), "attached", lambda _, *peer: attached.append(peer))
    with deprecated("preamble"):
        server.peer_attached(2, "127.0.0.1:1")
    assert attached == [(2, "127.0.0.1:1")]


async def test_the_transport_serves_old_handlers_and_counts_messages():
    attached, received = [], asyncio.Queue()
    handlers = SimpleNamespace(
        peer_attached=lambda peer, address: attached.append(peer),
        peer_message=received.put_nowait,
        peer_lost=lambda peer: None,
        connection_lost=lambda connection: None,
    )
    with deprecated("peer_attached(preamble)"):
        listener = Listener(Identity("c", 1, b"s" * 32), handlers)
    address = await listener.start("127.0.0.1:0")
    with deprecated("dst, address)"):
        link = PeerLink(Identity("c", 2, b"s" * 32), 1, address=address)
    link.start()
    try:
        link.send(message := raft.core.TimeoutNow(2, 1, 3))
        with deprecated("at_once"):
            link.flush()
        assert await asyncio.wait_for(received.get(), DEADLINE) == message
        with deprecated("send"):
            assert (attached, link.messages_sent, listener.peer_messages_received) == ([2], 1, 1)
    finally:
        link.close()
        listener.close()
        while len(asyncio.all_tasks()) > 1:
            await asyncio.sleep(0)


def test_a_network_takes_a_size():
    with deprecated("start="):
        assert Network(size=3).servers == (1, 2, 3)


def test_cut_is_a_method_and_the_set_of_cuts():
    network = Network(3)
    network.cut(1, 2)
    with deprecated("Network.cuts"):
        assert network.cut == {(1, 2), (2, 1)}
        network.cut.clear()
        network.cut.add((1, 3))
        network.cut |= {(2, 3)}
        network.cut.update({(3, 1)})
        network.cut -= {(1, 3)}
        assert network.cut | {(9, 9)} == {(2, 3), (3, 1), (9, 9)}
    assert network.cuts == {(2, 3), (3, 1)}
    with deprecated("Network.cuts"):
        network.cut = {(1, 2)}
    assert network.cuts == {(1, 2)}


def test_the_old_simulation_runs_and_recovers():
    with deprecated("raft.testing.sim"):
        from raft.testing.simulation import Simulation
    simulation = Simulation(seed=1, size=3)
    simulation.run(500)
    simulation.recover()
    assert simulation.network.state(simulation.network.leader).endswith(b"last")


def test_a_step_distinguishes_the_two_orders_of_its_fields():
    fields = {"scene": ("kill 1",), "goal": "leader == 2", "solution": ("wait 1s",), "task": "Wait"}
    expected = Step("Title", "Text", hints=(Advice("Look"),), leader=1, **fields)
    with deprecated("scene="):
        old = Step(
            "Title", "Text", ("kill 1",), "leader == 2", ("Look",), None, ("wait 1s",), 1, "Wait"
        )
    assert old == expected
    with deprecated("Advice"):
        assert Step("Title", "Text", hints=("Look",), leader=1, **fields) == expected
    assert Step("Title", "Text", "Because").explanation == "Because"


def test_the_mutant_that_servers_now_survive_runs():
    from raft.testing.sim.search.command import run_command

    words = "sim --mutant wiped-disk-kept --seeds 1 --servers 3 --seconds 0.2 --faults crash"
    options = command_line._parser().parse_args(words.split())
    with pytest.warns(DeprecationWarning, match="use raft sim --faults lost-disk"):
        assert run_command(options) == 0
    assert options.faults == ("crash", "lost-disk")


def test_an_attended_server_listens_until_its_input_ends(tmp_path):
    secret = tmp_path / "secret"
    secret.write_bytes(b"s" * 32)
    secret.chmod(0o600)
    words = "-m raft serve --attended --id 1 --cluster c --listen 127.0.0.1:0"
    run = subprocess.run(
        [sys.executable, *words.split(), "--data", tmp_path / "data", "--secret-file", secret],
        input="",
        capture_output=True,
        text=True,
        timeout=DEADLINE,
    )
    assert run.returncode == 0, run.stderr
    assert json.loads(run.stdout)["address"].startswith("127.0.0.1:")
    assert "DeprecationWarning: raft serve --attended is deprecated" in run.stderr


def test_old_names_survive_a_reload_of_the_package(monkeypatch):
    monkeypatch.setattr(sys, "meta_path", sys.meta_path.copy())
    reload(raft)
    with pytest.warns(DeprecationWarning, match="raft.AccessDeniedError"):
        assert raft.RefusedError is raft.AccessDeniedError


@pytest.mark.filterwarnings("ignore::ImportWarning")
def test_old_names_work_beside_a_finder_without_find_spec(monkeypatch):
    """Python 3.11 still accepts such finders."""
    legacy = SimpleNamespace(find_module=lambda name, path: None)
    monkeypatch.setattr(sys, "meta_path", [*sys.meta_path, legacy])
    with pytest.warns(DeprecationWarning, match="raft.AccessDeniedError"):
        assert raft.RefusedError is raft.AccessDeniedError
