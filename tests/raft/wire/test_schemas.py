"""The schemas and their specification agree with the code, and suit other languages."""

from collections import Counter

import pytest

from raft.core import bounds
from raft.core.config import Config
from raft.core.membership import MAX_CONFIGURATION_BYTES
from raft.machine import base, kv, sessions
from raft.server.applier import SnapshotPolicy
from raft.transport import connection, listener
from raft.transport import peer_link as link
from raft.wire.encoding import MAX_FRAME, MAX_OBSERVATION
from raft.wire.frames import DEEP_SESSIONS, PROTOCOL_VERSION
from raft.wire.schema import load_schema
from tests.support.paths import ROOT
from tests.support.pycapnp import needs_pycapnp

SCHEMAS = ROOT / "schemas"
NAMES = sorted(path.stem for path in SCHEMAS.glob("*.capnp"))

CXX_NAMESPACE, GO_PACKAGE, GO_IMPORT = 0xB9C6F99EBF805F2C, 0xBEA97F1023792BE0, 0xE130B601260E44B5
JAVA_PACKAGE, JAVA_CLASS = 0x9EE4C8F803B3B596, 0x9B066BB4881F7CD3
"""By these ids the generators of other languages know the annotations."""


def annotations(name: str) -> dict[int, str]:
    return {each.id: each.value.text for each in load_schema(name).schema.node.annotations}


@pytest.mark.parametrize("name", NAMES)
@needs_pycapnp
def test_a_schema_has_the_annotations_of_every_generator(name):
    wanted = {CXX_NAMESPACE, GO_PACKAGE, GO_IMPORT, JAVA_PACKAGE, JAVA_CLASS}
    assert annotations(name).keys() == wanted


@pytest.mark.parametrize("scope", [(CXX_NAMESPACE,), (GO_IMPORT,), (JAVA_PACKAGE, JAVA_CLASS)])
@needs_pycapnp
def test_no_two_types_get_the_same_name_in_another_language(scope):
    names = Counter(
        (*(annotations(name)[each] for each in scope), node.name)
        for name in NAMES
        for node in load_schema(name).schema.node.nestedNodes
    )
    assert [name for name, count in names.items() if count > 1] == []


# --- The page ----------------------------------------------------------------------------------

PAGE = " ".join((SCHEMAS / "README.md").read_text().split())
CONFIG = Config(1, (1,))
SNAPSHOTS = SnapshotPolicy()


def ms(seconds: float) -> str:
    return f"{seconds * 1000:g}"


@pytest.mark.parametrize(
    "sentence",
    [
        f"protocol version **{PROTOCOL_VERSION}**",
        f"still in the handshake | {connection.HANDSHAKE_FRAME:,} |",
        f"at most 2<sup>{bounds.CERTAIN.bit_length() - 1}</sup> plus the number of microseconds",
        f"less than 2<sup>{bounds.MAX_SERVER.bit_length()}</sup>",
        f"| to a server, and to a client | {MAX_FRAME:,} |",
        f"| to an observer | {MAX_OBSERVATION:,} |",
        f"has not authenticated {connection.HANDSHAKE_SECONDS:g} seconds after",
        f"when {listener.MAX_UNPROVEN + 1} are in the handshake at once",
        f"buffers up to {connection.MAX_UNSENT >> 20} MiB for a peer that reads slowly",
        f"buffers up to {connection.MAX_UNSENT >> 20} MiB for an observer that reads slowly",
        f"If more than {listener.MAX_UNREAD >> 20} MiB wait for all clients and observers",
        f"redials after {ms(link.BACKOFF_MIN)} ms",
        f"intervals of up to {link.BACKOFF_MAX:g} s",
        f"each time | {ms(CONFIG.election_timeout_min)} to {ms(CONFIG.election_timeout_max)} ms |",
        f"| heartbeat | every {ms(CONFIG.heartbeat_interval)} ms |",
        f"| after {SNAPSHOTS.entries:,} entries, or {SNAPSHOTS.bytes:,} bytes of them |",
        f"| snapshot chunk | {CONFIG.snapshot_chunk_bytes:,} bytes |",
        f"puts at most {CONFIG.max_append_bytes:,} bytes of entries into one",
        f"these keys, and has at most {MAX_CONFIGURATION_BYTES:,} bytes",
        f"a command of more than {base.MAX_COMMAND_BYTES:,} bytes",
        f"a key of more than {kv.MAX_KEY_BYTES:,} bytes",
        f"or a `value` of more than {kv.MAX_VALUE_BYTES:,};",
        f"`failed` if that would be more than {kv.MAX_VALUE_BYTES:,} |",
        f"An answer of more than {base.MAX_ANSWER_BYTES:,} bytes is not sent",
        f"up to {kv.MAX_SCAN_BYTES:,} bytes of them",
        f"or lower than that by {sessions.MAX_DEEP_UNANSWERED:,} or more",
        f"or more ({sessions.MAX_UNANSWERED:,} before revision {DEEP_SESSIONS})",
        f"at most **{sessions.MAX_SESSIONS:,}** sessions",
        f"at most **{sessions.MAX_KEPT_BYTES:,}** bytes",
        f"Each cached answer counts for {sessions.KEPT_OVERHEAD} bytes, plus",
    ],
)
def test_the_page_has_the_numbers_of_the_code(sentence):
    assert sentence in PAGE


@pytest.mark.parametrize(
    ("held", "command"),
    [
        (b"x", kv.Append(b"k", bytes(kv.MAX_VALUE_BYTES))),
        (b"x", kv.Increment(b"k")),
        (b"1", kv.Increment(b"k", 2**63 - 1)),
    ],
)
def test_the_texts_that_affect_session_expiry_are_in_the_schema(held, command):
    answer = kv.carry_out({b"k": held}, command)
    assert isinstance(answer, kv.Failed)
    assert f'"{answer.detail}"' in (SCHEMAS / "kv.capnp").read_text()
