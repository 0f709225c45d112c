"""Every deprecated name with its replacement: ``for old, replacement in DEPRECATED``.

To deprecate something, add a row; ``raft.deprecated.rows`` describes the kinds.
"""

from __future__ import annotations

from raft.deprecated import adapters
from raft.deprecated.rows import Attribute, Keyword, Module, Name, Row, Signature, Usage

_CLOCK = "raft.clock.VirtualClock"
_CORE = "raft.core.core.Core"
_LINK = "raft.transport.peer_link.PeerLink"
_LISTENER = "raft.transport.listener.Listener"
_LOOP = "raft.deterministic.loop.DeterministicLoop"
_MULTIPLEXER = "raft.deterministic.lockstep.Multiplexer"
_NETWORK = "raft.testing.network.Network"
_SERVER = "raft.server.server.Server"
_SERVER_CONFIG = "raft.server.server.ServerConfig"
_SERVER_LOOP = "raft.deterministic.lockstep.ServerLoop"
_SUBJECT = "raft.security.certificate.Subject"
_STEP = "raftviz.lesson.lesson.Step"

DEPRECATED: tuple[Row, ...] = (
    Module("raft.applying", "raft.server.applier"),
    Module("raft.certificate", "raft.security.certificate"),
    Module("raft.certs", "raft.security.authority"),
    Module("raft.cli", "raft.cli.command_line"),
    Module("raft.cli.signals", "raft.process.signals"),
    Module("raft.cli.streams", "raft.process.streams"),
    Module("raft.client", "raft.client.handle"),
    Module("raft.codec", "raft.wire.codec"),
    Module("raft.frames", "raft.wire.frames"),
    Module("raft.handshake", "raft.security.handshake"),
    Module("raft.loops", "raft.server.event_loop"),
    Module("raft.machine.frame_templates", "raft.wire.string_templates"),
    Module("raft.private", "raft.security.secret"),
    Module("raft.secret", "raft.security.secret"),
    Module("raft.server", "raft.server.server"),
    Module("raft.server.held", "raft.deterministic.lockstep"),
    Module("raft.testing.catalogue", "raft.testing.mutants.catalogue"),
    Module("raft.testing.machine", "raft.deterministic.loop"),
    Module("raft.testing.mutants", "raft.testing.mutants.rules"),
    Module("raft.testing.script", "raft.testing.transcripts.script"),
    Module("raft.testing.session_mutants", "raft.testing.mutants.sessions"),
    Module("raft.testing.sim.operator_mutants", "raft.testing.mutants.operators"),
    Module("raft.testing.simulation", "raft.testing.sim", kept_in="raft.deprecated.simulation"),
    Module("raft.testing.store_mutants", "raft.testing.mutants.store"),
    Module("raft.testing.tally", "raft.testing.transcripts.counter"),
    Module("raft.testing.transcript", "raft.testing.transcripts.transcript"),
    Module("raft.testing.words", "raft.testing.transcripts.words"),
    Module("raft.tls", "raft.security.tls"),
    Module("raft.transport.calling", "raft.transport.dial"),
    Module("raft.transport.link", "raft.transport.peer_link"),
    Module("raft.watching", "raft.events"),
    Module("raft.wire", "raft.wire.encoding"),
    Name("raft.RefusedError", "raft.AccessDeniedError"),
    Name("raft.RejectedError", "raft.InvalidRequestError"),
    Name("raft.certificate.Role", "raft.security.certificate.Holder"),
    Name("raft.clock.SHORTEST", "raft.clock.MIN_DELAY"),
    Name("raft.clock.SimulatedMachine", "raft.clock.SimulatedHost"),
    Name("raft.clock.machine_chance", "raft.clock.host_rng"),
    Name("raft.clock.machine_clock", "raft.clock.host_clock"),
    Name("raft.clock.machine_time", "raft.clock.host_time"),
    Name("raft.clock.simulated_machine", "raft.clock.simulated_host"),
    Name("raft.codec.load_schema", "raft.wire.schema.load_schema"),
    Name("raft.core.core.Refused", "raft.core.Declined"),
    Name("raft.core.ready.Refused", "raft.core.Declined"),
    Name("raft.errors.RefusedError", "raft.AccessDeniedError"),
    Name("raft.errors.RejectedError", "raft.InvalidRequestError"),
    Name("raft.server.held.Hearing", "raft.deterministic.lockstep.ItemDecoder"),
    Name("raft.server.held.HeldLoop", "raft.deterministic.lockstep.LockstepLoop"),
    Name("raft.server.held.LaboratoryGoneError", "raft.deterministic.lockstep.LabGoneError"),
    Name("raft.server.held.Lines", "raft.deterministic.lockstep.Multiplexer"),
    Name("raft.server.held.ROOM", "raft.deterministic.lockstep.READ_SIZE"),
    Name("raft.server.held.Said", "raft.deterministic.lockstep.WireItem"),
    Name("raft.testing.machine.End", "raft.deterministic.loop.ConnectionEnd"),
    Name("raft.testing.machine.MachineLoop", "raft.deterministic.loop.DeterministicLoop"),
    Name("raft.testing.machine.Meeting", "raft.deterministic.loop.Acceptor"),
    Name("raft.testing.machine.at_rest", "raft.deterministic.loop.until_idle"),
    Name("raft.testing.network.Flight", "raft.testing.network.Packet"),
    Name("raft.testing.words.message_line", "raft.core.words.message_line"),
    Name("raft.testing.words.role_name", "raft.core.words.role_name"),
    Name("raft.wire.Copies", "raft.wire.encoding.AppendEncoder"),
    Name("raft.wire.decode", "raft.wire.encoding.decode", "raft.deprecated.adapters.decode"),
    Name("raft.wire.load_schema", "raft.wire.schema.load_schema"),
    Attribute(f"{_CLOCK}.machine_time", f"{_CLOCK}.host_time"),
    Attribute(f"{_CLOCK}.settle", f"{_CLOCK}.bind_to_host"),
    Attribute(f"{_LOOP}.at_rest", f"{_LOOP}.wake_idle_waiters"),
    Attribute(f"{_LOOP}.begin_again", f"{_LOOP}.reset"),
    Attribute(f"{_LOOP}.chance", f"{_LOOP}.rng"),
    Attribute(f"{_LOOP}.end", f"{_LOOP}.shutdown"),
    Attribute(f"{_LOOP}.hurry", f"{_LOOP}.reschedule_background"),
    Attribute(f"{_LOOP}.move_to", f"{_LOOP}.advance_to"),
    Attribute(f"{_LOOP}.rest", f"{_LOOP}.idle_future"),
    Attribute(f"{_LOOP}.run_aside", f"{_LOOP}.run_in_background"),
    Attribute(f"{_LOOP}.takes", f"{_LOOP}.extend_background"),
    Attribute(f"{_LOOP}.work_off", f"{_LOOP}.run_ready"),
    Attribute(f"{_MULTIPLEXER}.break_all", f"{_MULTIPLEXER}.disconnect_all"),
    Attribute(f"{_MULTIPLEXER}.take", f"{_MULTIPLEXER}.receive"),
    Attribute(f"{_SERVER_LOOP}.lines", f"{_SERVER_LOOP}.multiplexer"),
    Attribute(f"{_SERVER_LOOP}.resting", f"{_SERVER_LOOP}.idle_frame"),
    Attribute(f"{_SERVER_CONFIG}.attended", f"{_SERVER_CONFIG}.held"),
    Attribute(f"{_SUBJECT}.role", f"{_SUBJECT}.holder"),
    Attribute(f"{_LINK}.flush", f"{_LINK}.send(at_once=True)", lambda link: link._pump),
    Attribute(f"{_LINK}.messages_sent", f"the results of {_LINK}.send", adapters.messages_sent),
    Attribute(
        f"{_LISTENER}.peer_messages_received",
        "a count in Handlers.peer_message",
        lambda listener: listener._received,
    ),
    Keyword("attended", "held", _SERVER_CONFIG),
    Keyword("commands", "datas", f"{_CORE}.propose_all"),
    Keyword("size", "start", _NETWORK),
    Signature("data, now", "data", f"{_CORE}.propose", adapters.propose),
    Signature("context, now", "context", f"{_CORE}.read_index", adapters.read_index),
    Signature("identity, dst, address=...", "identity, dst, address", _LINK, adapters.peer_link),
    Signature(
        "handlers with peer_attached(peer, address)",
        "handlers with peer_attached(preamble)",
        _LISTENER,
        adapters.listener,
    ),
    Signature("peer, address", "preamble", f"{_SERVER}.peer_attached", adapters.peer_attached),
    Signature(
        "title, narrative, scene, goal, ..., hints=(str, ...)",
        "title, narrative, scene=..., goal=..., hints=(Advice, ...)",
        _STEP,
        adapters.step,
    ),
    Usage(f"{_NETWORK}.cut as a set", f"{_NETWORK}.cuts"),
    Usage("raft serve --attended", "raft serve --held"),
    Usage("raft sim --mutant wiped-disk-kept", "raft sim --faults lost-disk"),
)
