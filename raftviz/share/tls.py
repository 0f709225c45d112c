"""TLS for a shared screen, with the teacher's certificate or a temporary self-signed one."""

from __future__ import annotations

import datetime
import ipaddress
import ssl
import tempfile
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from raft.printable import printable
from raftviz.share.endpoint import ShareError

VALID = datetime.timedelta(days=2)
"""A self-signed certificate is valid this long before and after now: phone clocks may be wrong."""


def from_file(path: Path) -> ssl.SSLContext:
    """Create a context from a PEM file with a key and its certificates. Raises ShareError."""
    context, name = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), printable(str(path), 200)
    try:
        # With no password at all, OpenSSL would ask for one on the terminal.
        context.load_cert_chain(path, password="")
    except (ssl.SSLError, ValueError):
        expected = "expected a certificate and its key, as PEM without a password"
        raise ShareError(f"{name} cannot be used; {expected}") from None
    except OSError as error:
        raise ShareError(f"cannot read {name}: {error.strerror}") from None
    return context


def self_signed(host: str) -> ssl.SSLContext:
    """Create a context with a new certificate, about which browsers warn. Raises ShareError."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "raftviz")])
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(now - VALID)
        .not_valid_after(now + VALID)
        .add_extension(x509.SubjectAlternativeName([_name_of(host)]), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
    try:
        with tempfile.NamedTemporaryFile(buffering=0) as file:  # ssl loads keys only from files
            file.write(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain))
            file.write(certificate.public_bytes(pem))
            return from_file(Path(file.name))
    except OSError as error:
        raise ShareError(f"cannot make a certificate: {error.strerror}") from None


def _name_of(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host.encode("idna").decode())
