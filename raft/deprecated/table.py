"""Every deprecated name with its replacement: ``for old, replacement in DEPRECATED``.

To deprecate something, add a row; ``raft.deprecated.rows`` describes the kinds.
"""

from __future__ import annotations

from raft.deprecated import adapters
from raft.deprecated.rows import Attribute, Keyword, Module, Name, Row, Signature, Usage

_CORE = "raft.core.core.Core"
_LINK = "raft.transport.peer_link.PeerLink"
_LISTENER = "raft.transport.listener.Listener"
_NETWORK = "raft.testing.network.Network"
_SERVER = "raft.server.server.Server"
_SERVER_CONFIG = "raft.server.server.ServerConfig"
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
    Name("raft.codec.load_schema", "raft.wire.schema.load_schema"),
    Name("raft.core.core.Refused", "raft.core.Declined"),
    Name("raft.core.ready.Refused", "raft.core.Declined"),
    Name("raft.errors.RefusedError", "raft.AccessDeniedError"),
    Name("raft.errors.RejectedError", "raft.InvalidRequestError"),
    Name("raft.testing.network.Flight", "raft.testing.network.Packet"),
    Name("raft.testing.words.message_line", "raft.core.words.message_line"),
    Name("raft.testing.words.role_name", "raft.core.words.role_name"),
    Name("raft.wire.Copies", "raft.wire.encoding.AppendEncoder"),
    Name("raft.wire.decode", "raft.wire.encoding.decode", "raft.deprecated.adapters.decode"),
    Name("raft.wire.load_schema", "raft.wire.schema.load_schema"),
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
