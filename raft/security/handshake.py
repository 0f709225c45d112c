"""The handshake: both ends of a connection prove that they belong to the cluster. No IO.

Without TLS, both ends know a shared secret: the server secret, or the client secret that every
server derives from it (``raft.security.secret``). ``schemas/README.md`` specifies the bytes. Each
proof is an HMAC over

* both nonces, so that it cannot be replayed,
* the caller and the destination, so that it cannot be used with another server,
* and the end that made it, so that it cannot be reflected.

With TLS, both ends have already presented a certificate from the cluster's CA. Nonces and proofs
are then empty, and the Preamble must agree with the certificates.
"""

from __future__ import annotations

import hmac
import secrets
import struct
from dataclasses import dataclass, field

from raft.core.messages import ServerId
from raft.picklable import PicklableError
from raft.printable import printable
from raft.security.certificate import Certificate, Holder, Subject
from raft.security.histories import KnownHistories
from raft.security.secret import client_secret, is_client_secret
from raft.security.tls import Tls
from raft.storage.formats.known_disks import KnownDisks
from raft.wire.frames import (
    BATCHES,
    PROTOCOL_VERSION,
    REVISION,
    Caller,
    Frame,
    Preamble,
    Proof,
    RefusalReason,
    Refused,
    Welcome,
)

NONCE_SIZE = 32
MIN_SECRET_SIZE = 16
MAX_CLUSTER_SIZE = 200

_HOLDERS = {
    Caller.PEER: (Holder.SERVER,),
    Caller.CLIENT: (Holder.CLIENT, Holder.SERVER),
    Caller.OBSERVER: (Holder.OBSERVER, Holder.SERVER),
}
"""The kinds of certificate that may connect as a peer, as a client and as an observer.

A server's certificate is valid for all three, for applications that run in a server's process.
"""

_FACTS = struct.Struct("<IHQQ")


class HandshakeError(PicklableError):
    """The handshake failed. ``reason`` is the category, and ``detail`` a readable explanation."""

    def __init__(self, reason: RefusalReason, detail: str) -> None:
        super().__init__(detail)
        self.reason = reason
        self.detail = detail


def require_cluster_name(name: str) -> None:
    """Raise ValueError if this cannot be the name of a cluster."""
    try:
        size = len(name.encode())
    except UnicodeEncodeError:  # the command line had bytes that are not valid UTF-8
        size = 0
    if not 0 < size <= MAX_CLUSTER_SIZE:
        raise ValueError(f"a cluster's name must have 1 to {MAX_CLUSTER_SIZE} bytes of UTF-8")


@dataclass(frozen=True, slots=True)
class Identity:
    """The identity of one end of a connection, with its secret or certificate.

    Raises ValueError if the cluster's name is empty or over 200 bytes of UTF-8, if the certificate
    has a different subject, or if the secret has fewer than 16 bytes. Secrets must be long and
    random, because an eavesdropper can test guesses against a proof offline.
    """

    cluster: str
    server: ServerId | None
    """The id of the server at this end of the connection; None for a client or an observer."""
    secret: bytes | Certificate = field(repr=False)
    address: str = ""
    """The address that this server announces to its peers.

    The handshake's HMAC need not cover it: any server that is dialed there must authenticate.
    """
    disks: KnownDisks = field(default_factory=KnownDisks)
    """The ids of this server's disk and its peers' disks, which reveal that a disk was lost.

    They are exchanged in the handshake, but its HMAC does not cover them.
    """
    histories: KnownHistories | None = None
    """What a server knows of histories; None if this end is no server, or keeps no history id."""
    process: int = 0
    """A random number that tells this server's process from another with its id; 0 if it has none.

    Without it, a server announces no generations either.
    """

    def __post_init__(self) -> None:
        require_cluster_name(self.cluster)
        if isinstance(self.secret, Certificate):
            subject = self.secret.subject
            me = subject.server if self.server is None else self.server
            if (subject.cluster, subject.server) != (self.cluster, me):
                who = "a client" if self.server is None else f"server {self.server}"
                raise ValueError(
                    f"{self.secret.path}: the certificate belongs to {subject}, but this is {who} "
                    f"of cluster '{printable(self.cluster)}'"
                )
        elif self.server is not None and is_client_secret(self.secret):
            raise ValueError("this is the client secret; a server needs the server secret")
        elif len(self.secret) < MIN_SECRET_SIZE:
            raise ValueError(f"the secret has {len(self.secret)} bytes; at least 16 are needed")

    @property
    def revision(self) -> int:
        """The latest protocol revision that this end supports as a server or a peer."""
        return BATCHES if self.histories is None else REVISION

    @property
    def history(self) -> int:
        """The server's committed history id; 0 if it knows none."""
        return 0 if self.histories is None else self.histories.mine.committed_history

    def new_tls(self, *, server_side: bool) -> Tls | None:
        """Return the TLS state for a new connection, or None if there is no certificate."""
        if isinstance(self.secret, Certificate):
            return self.secret.new_end(server_side=server_side)
        return None


def _prove(secret: bytes, end: bytes, preamble: Preamble, server_nonce: bytes) -> bytes:
    facts = _FACTS.pack(preamble.version, preamble.caller, preamble.src, preamble.dst)
    text = b"".join(
        (b"raft ", end, b"\0", facts, preamble.nonce, server_nonce, preamble.cluster.encode())
    )
    return hmac.digest(secret, text, "sha256")


class CallerHandshake:
    """The handshake as performed by the end that dials a server.

    Send ``preamble``, pass the server's reply to ``receive``, and send what ``receive`` returns.
    """

    def __init__(
        self, identity: Identity, caller: Caller, dst: ServerId, revision: int = 0
    ) -> None:
        secret = identity.secret
        self._secret = secret if isinstance(secret, bytes) else None
        is_peer = caller is Caller.PEER
        process = identity.process if is_peer else 0
        self.preamble = Preamble(
            version=PROTOCOL_VERSION,
            cluster=identity.cluster,
            caller=caller,
            src=identity.server or ServerId(0),
            dst=dst,
            nonce=b"" if self._secret is None else secrets.token_bytes(NONCE_SIZE),
            address=identity.address if is_peer else "",
            disk=identity.disks.mine if is_peer else 0,
            known=identity.disks.others.get(dst, 0) if is_peer else 0,
            client_secret=self._secret is not None and is_client_secret(self._secret),
            revision=revision,
            history=identity.history if is_peer else 0,
            process=process,
            generation=identity.disks.stored_generation if process else 0,
            known_generation=identity.disks.stored_generations.get(dst, 0) if process else 0,
            relocation=identity.disks.relocation if process else 0,
        )

    def receive(self, frame: Frame, server: Subject | None = None) -> Proof | None:
        """Verify the server's reply. ``server`` is its TLS subject. Raises HandshakeError."""
        if self._secret is None:
            self._require(server)
        if isinstance(frame, Refused):
            raise HandshakeError(frame.reason, printable(frame.detail, 300))
        if not isinstance(frame, Welcome) or len(frame.nonce) != len(self.preamble.nonce):
            raise HandshakeError(
                RefusalReason.EXPECTED_PREAMBLE, "the other end does not speak this protocol"
            )
        if self._secret is None:
            return None
        expected = _prove(self._secret, b"server", self.preamble, frame.nonce)
        if not hmac.compare_digest(expected, frame.proof):
            raise HandshakeError(
                RefusalReason.PROOF,
                f"server {self.preamble.dst} could not prove that it knows the secret of cluster "
                f"'{printable(self.preamble.cluster)}' "
                "(or the secret file used here is the wrong one)",
            )
        return Proof(_prove(self._secret, b"caller", self.preamble, frame.nonce))

    def _require(self, server: Subject | None) -> None:
        wanted = Subject(self.preamble.cluster, Holder.SERVER, str(self.preamble.dst))
        if server != wanted:
            raise HandshakeError(
                RefusalReason.PROOF,
                f"the certificate belongs to {server}, not to {wanted}",
            )


class ServerHandshake:
    """The handshake as performed by the server that accepts a connection.

    Pass every incoming frame to ``receive`` until ``complete`` is true.

    Any server of the cluster may connect as a peer, even an unknown one. This server's
    configuration may be outdated, and new members must be able to update it (thesis §4.1).
    """

    def __init__(self, identity: Identity) -> None:
        self._identity = identity
        secret = identity.secret
        self._secret = secret if isinstance(secret, bytes) else None
        self._nonce = b"" if self._secret is None else secrets.token_bytes(NONCE_SIZE)
        self.preamble: Preamble | None = None
        """The caller's first frame, which states its identity; None until that frame arrives.

        The contents are not authenticated until ``complete`` is true.
        """
        self.complete = False
        """Whether the caller has authenticated."""

    def receive(self, frame: Frame, caller: Subject | None = None) -> Welcome | None:
        """Verify the next frame and return the reply, if any. ``caller`` is the TLS subject.

        Raises HandshakeError.
        """
        if self.preamble is None:
            preamble = self._check_preamble(frame)
            if self._secret is None:
                _require_holder(preamble, caller)
                self.complete = True
            elif preamble.client_secret:
                self._secret = client_secret(self._secret)
            self.preamble = preamble
            proof = self._proof(b"server", preamble)
            me = self._identity
            return Welcome(self._nonce, proof, me.revision, me.history, me.process)
        if not isinstance(frame, Proof):
            raise HandshakeError(
                RefusalReason.EXPECTED_PREAMBLE, "the second frame must be a Proof"
            )
        if not hmac.compare_digest(self._proof(b"caller", self.preamble), frame.proof):
            raise HandshakeError(
                RefusalReason.PROOF, "the caller does not know the secret of this cluster"
            )
        self.complete = True
        return None

    def _proof(self, end: bytes, preamble: Preamble) -> bytes:
        return b"" if self._secret is None else _prove(self._secret, end, preamble, self._nonce)

    def _check_preamble(self, frame: Frame) -> Preamble:
        if not isinstance(frame, Preamble) or len(frame.nonce) != len(self._nonce):
            raise HandshakeError(
                RefusalReason.EXPECTED_PREAMBLE,
                f"the first frame must be a Preamble with a nonce of {len(self._nonce)} bytes",
            )
        if frame.version != PROTOCOL_VERSION:
            raise HandshakeError(
                RefusalReason.VERSION,
                f"this server speaks version {PROTOCOL_VERSION}, the caller {frame.version}",
            )
        if frame.cluster != self._identity.cluster:
            raise HandshakeError(
                RefusalReason.CLUSTER,
                f"this server belongs to cluster '{printable(self._identity.cluster)}', "
                f"the caller to '{printable(frame.cluster, MAX_CLUSTER_SIZE)}'",
            )
        if frame.dst != self._identity.server:
            raise HandshakeError(
                RefusalReason.WRONG_SERVER,
                f"this is server {self._identity.server}, the caller wants {frame.dst}",
            )
        if frame.caller is Caller.PEER and frame.src in (0, self._identity.server):
            raise HandshakeError(
                RefusalReason.UNKNOWN_PEER, f"server {frame.src} cannot be a peer of this one"
            )
        if frame.client_secret and frame.caller is not Caller.CLIENT:
            raise HandshakeError(
                RefusalReason.PROOF,
                f"the caller has the client secret, but connects as {frame.caller.name.lower()}",
            )
        return frame


def _require_holder(preamble: Preamble, caller: Subject | None) -> None:
    """Check that the Preamble agrees with the caller's certificate."""
    is_peer = preamble.caller is Caller.PEER
    if (
        caller is None
        or caller.cluster != preamble.cluster
        or caller.holder not in _HOLDERS[preamble.caller]
        or (is_peer and caller.server != preamble.src)
    ):
        claim = f"server {preamble.src}" if is_peer else preamble.caller.name.lower()
        raise HandshakeError(
            RefusalReason.PROOF,
            f"the caller has the certificate of {caller}, but connects as {claim}",
        )
