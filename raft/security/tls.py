"""One end of a TLS connection, sans IO.

asyncio's TLS reports a connection only after the TLS handshake, and allocates 256 KiB for each
caller until then. With this class a server sees each connection as soon as it is accepted, so it
can limit and close the unauthenticated ones.
"""

from __future__ import annotations

import datetime
import re
import ssl
from functools import cached_property
from typing import Any

_RECORD = 16 * 1024  # the maximum payload of a TLS record
_ALERT = bytes.fromhex("15030300020246")  # fatal, protocol_version
_FIRST_BYTES = (b"\x15\x03", b"\x16\x03")  # an alert, or a handshake message, of any version

_REFUSALS = {
    "UNKNOWN_CA": "our certificate is not of its cluster",
    "DECRYPT_ERROR": "our certificate is not of its cluster",
    "CERTIFICATE_EXPIRED": "our certificate has expired",
    "BAD_CERTIFICATE": "our certificate is invalid or not valid yet",
    "CERTIFICATE_REQUIRED": "it requires a certificate",
    "UNSUPPORTED_CERTIFICATE": "our certificate is for another purpose",
    "PROTOCOL_VERSION": "it does not speak our version of TLS",
}

_UNKNOWN_ISSUER = {7, 18, 19, 20, 21, 24, 79}
"""OpenSSL's error codes (X509_V_ERR_...) for a certificate that the cluster's CA has not signed."""


class TlsError(Exception):
    """TLS failed; the message says why."""


def looks_like_tls(start: bytes | memoryview) -> bool:
    """Return whether the first bytes of a connection are a TLS record."""
    return start[:2] in _FIRST_BYTES


def new_context(*, server_side: bool) -> ssl.SSLContext:
    """Return settings for TLS 1.3 with certificates on both ends.

    ``check_hostname`` is off: certificates name no host, because a server may move. So the caller
    of this function must compare the subject of the certificate with the one that it expects.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if server_side else ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    if server_side:
        # Disable session resumption, so that every connection verifies the certificate.
        context.num_tickets = 0
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED
    return context


class Tls:
    """One end of a connection. Pass incoming bytes to ``receive``, then send ``outgoing()``.

    The results of ``encrypt`` must be sent in order. A connection may end without TLS's
    close_notify, because the length prefix of a frame already reveals truncation.
    """

    def __init__(self, context: ssl.SSLContext, *, server_side: bool) -> None:
        self.established = False
        """Whether the handshake is complete at this end. The other end may still reject it."""
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._context = context
        self._server_side = server_side
        self._first_bytes = b""
        if not server_side:
            self._do_handshake()

    def receive(self, data: bytes | memoryview) -> bytes:
        """Decrypt incoming bytes. Raises TlsError, after which the connection must be closed.

        Send ``outgoing()`` before closing: it may hold an alert that explains the failure.
        """
        if len(self._first_bytes) < 2:
            self._first_bytes += data[:2]
        self._incoming.write(data)
        if not self.established:
            self._do_handshake()
        return self._read() if self.established else b""

    def encrypt(self, data: bytes) -> bytes:
        """Encrypt ``data``. Only allowed once ``established``."""
        left, pieces = memoryview(data), []
        while left:
            left = left[self._ssl.write(left) :]
            # Read after each record: otherwise OpenSSL copies its growing buffer again and again.
            pieces.append(self._outgoing.read())
        return b"".join(pieces)

    def outgoing(self) -> bytes:
        """Return the bytes that TLS itself must send now."""
        return self._outgoing.read()

    def names(self) -> list[str]:
        """Return the URIs in the other end's verified certificate."""
        alternatives: Any = self._certificate.get("subjectAltName", ())
        return [name for kind, name in alternatives if kind == "URI"]

    def until(self) -> datetime.datetime:
        """Return when the other end's certificate expires."""
        end = ssl.cert_time_to_seconds(str(self._certificate["notAfter"]))
        return datetime.datetime.fromtimestamp(end, datetime.UTC)

    @cached_property
    def _ssl(self) -> ssl.SSLObject:
        """The OpenSSL object. Created lazily, because it takes much memory."""
        return self._context.wrap_bio(self._incoming, self._outgoing, server_side=self._server_side)

    @property
    def _certificate(self) -> dict[str, Any]:
        return self._ssl.getpeercert() or {}

    def _do_handshake(self) -> None:
        try:
            self._ssl.do_handshake()
        except ssl.SSLWantReadError:
            return
        except ssl.SSLError as error:
            raise TlsError(self._describe(error)) from None
        self.established = True

    def _read(self) -> bytes:
        pieces = []
        try:
            while piece := self._ssl.read(_RECORD):
                pieces.append(piece)
                if not self._incoming.pending and not self._ssl.pending():
                    break
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLError as error:
            raise TlsError(self._describe(error)) from None
        return pieces[0] if len(pieces) == 1 else b"".join(pieces)

    def _describe(self, error: ssl.SSLError) -> str:
        if isinstance(error, ssl.SSLCertVerificationError):
            kind = (
                "is not of this cluster" if error.verify_code in _UNKNOWN_ISSUER else "is not valid"
            )
            return f"its certificate {kind}: {error.verify_message}"
        reason = error.reason or str(error)
        if not looks_like_tls(self._first_bytes):
            # OpenSSL sends nothing then; a caller without TLS should learn why it failed.
            self._outgoing.write(_ALERT)
            return "the other end does not speak TLS"
        if alert := re.fullmatch(r".*_ALERT_(\w+)", reason):
            detail = _REFUSALS.get(alert[1], alert[1].lower().replace("_", " "))
            return f"the other end refuses the connection: {detail}"
        if reason == "PEER_DID_NOT_RETURN_A_CERTIFICATE":
            return "it presents no certificate"
        return f"TLS failed: {reason.lower().replace('_', ' ')}"
