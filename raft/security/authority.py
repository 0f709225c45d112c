"""A cluster's certificate authority (CA): issues one PEM file for each server and client.

Keys use the curve P-256. Only ``raft certs`` imports this module, because the package
``cryptography`` is slow to load.
"""

from __future__ import annotations

import datetime
import os
import secrets
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from raft.security.certificate import Holder, Subject, pem_fault
from raft.security.handshake import require_cluster_name
from raft.security.secret import (
    FileTooLargeError,
    read_limited,
    read_private,
    replace_private,
    write_private,
)
from raft.system import private

AUTHORITY_FILE = "ca.pem"
AUTHORITY_DAYS = 3650
DAYS = 365

_CLOCK_SKEW = datetime.timedelta(hours=1)
"""Certificates are backdated by this much, to allow for clock skew between hosts."""

_USES = {
    Holder.SERVER: [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH],
    Holder.CLIENT: [ExtendedKeyUsageOID.CLIENT_AUTH],
    Holder.OBSERVER: [ExtendedKeyUsageOID.CLIENT_AUTH],
}


class CertsError(Exception):
    """A certificate cannot be issued or read. The message gives the reason."""


@dataclass(frozen=True, slots=True)
class Facts:
    """The subject and validity period of a certificate. Times are in UTC."""

    subject: Subject
    begins: datetime.datetime
    ends: datetime.datetime


class Authority:
    """The CA of one cluster: all certificates that it signs belong to that cluster."""

    def __init__(self, certificate: x509.Certificate, key: ec.EllipticCurvePrivateKey) -> None:
        self.cluster = _facts(certificate).subject.cluster
        self._certificate = certificate
        self._key = key

    @classmethod
    def new(cls, cluster: str, days: float = AUTHORITY_DAYS) -> Authority:
        """Create a CA with a new key."""
        key = ec.generate_private_key(ec.SECP256R1())
        # The random name distinguishes the CAs of two clusters with the same name.
        subject = Subject(cluster, Holder.AUTHORITY, secrets.token_hex(8))
        builder = _builder(subject, key, days).issuer_name(_name(subject))
        certificate = (
            builder.add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            .add_extension(_key_usage(signs_certificates=True), critical=True)
            .sign(key, hashes.SHA256())
        )
        return cls(certificate, key)

    @classmethod
    def read(cls, path: Path) -> Authority:
        """Load a CA from a file in the format of ``pem``. Raises OSError, ValueError."""
        data = read_private(path)
        try:
            key = serialization.load_pem_private_key(data, None)
            certificate = x509.load_pem_x509_certificate(data)
        except (ValueError, TypeError):  # TypeError: the key is encrypted
            key = None
        if not isinstance(key, ec.EllipticCurvePrivateKey):
            reason = pem_fault(data) or "expected a CA's key and certificate"
            raise ValueError(f"{path}: {reason}")
        return cls(certificate, key)

    def pem(self) -> bytes:
        """Return the CA's key and certificate in PEM format."""
        return _pem(self._key, self._certificate)

    def issue(
        self,
        subject: Subject,
        days: float = DAYS,
        begins: datetime.datetime | None = None,
    ) -> bytes:
        """Return a new key, its certificate and the CA's certificate, in PEM format.

        The certificate is valid for ``days`` from ``begins`` (default: now), but not beyond the
        CA's own expiry.
        """
        key = ec.generate_private_key(ec.SECP256R1())
        uses = x509.ExtendedKeyUsage(_USES[subject.holder])
        ours = self._certificate.extensions.get_extension_for_class(x509.SubjectKeyIdentifier)
        authority = x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(ours.value)
        latest = self._certificate.not_valid_after_utc
        certificate = (
            _builder(subject, key, days, begins, latest)
            .issuer_name(self._certificate.subject)
            .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(_key_usage(signs_certificates=False), critical=True)
            .add_extension(uses, critical=False)
            .add_extension(authority, critical=False)
            .sign(self._key, hashes.SHA256())
        )
        return _pem(key, certificate, self._certificate)


def open_authority(directory: Path, cluster: str | None) -> Authority:
    """Return the CA in a directory. Create the CA and the directory (mode 0700) if necessary.

    ``cluster`` is required for a new CA, and must match an existing one. Raises CertsError,
    OSError.
    """
    path = directory / AUTHORITY_FILE
    if not path.exists():
        if cluster is None:
            raise CertsError(f"{path}: there is no CA yet; give --cluster NAME to create one")
        try:
            require_cluster_name(cluster)
        except ValueError as error:
            raise CertsError(str(error)) from None
        if not directory.parent.exists():
            raise CertsError(f"{directory}: No such file or directory")
        with suppress(FileExistsError):
            private.make_directory(directory)
        if not directory.is_dir():
            raise CertsError(f"{directory}: not a directory")
        # Windows has no modes. There, each file has its own access control list.
        if os.stat in os.supports_dir_fd and directory.stat().st_mode & 0o077:
            raise CertsError(f"{directory}: other users have access to it; chmod 700 it first")
        write_private(path, Authority.new(cluster).pem())
    authority = read_authority(directory)
    if cluster not in (None, authority.cluster):
        raise CertsError(f"{path}: this is the CA of cluster '{authority.cluster}'")
    return authority


def read_authority(directory: Path) -> Authority:
    """Return the CA in a directory. Raises CertsError, OSError."""
    try:
        return Authority.read(directory / AUTHORITY_FILE)
    except ValueError as error:
        raise CertsError(str(error)) from error


def make(
    directory: Path, authority: Authority, who: Iterable[tuple[Holder, str]], days: float
) -> list[Path]:
    """Issue a PEM file, valid for ``days``, for each (holder, name) in ``who``; return the paths.

    Raises CertsError, before writing anything, if one of the files exists. Raises OSError.
    """
    subjects = [Subject(authority.cluster, holder, name) for holder, name in who]
    files = {directory / _file_name(subject): subject for subject in subjects}
    for path in files:
        if os.path.lexists(path):
            raise CertsError(f"{path} already exists; use 'raft certs renew' to replace it")
    for path, subject in files.items():
        write_private(path, authority.issue(subject, days))
    return list(files)


def renew(authority: Authority, paths: Sequence[Path], days: float) -> None:
    """Atomically replace each file with a new key and certificate. Raises CertsError, OSError."""
    subjects = [read(path).subject for path in paths]
    for path, subject in zip(paths, subjects, strict=True):
        if subject.cluster != authority.cluster or subject.holder is Holder.AUTHORITY:
            raise CertsError(
                f"{path}: the CA of cluster '{authority.cluster}' cannot renew {subject}"
            )
    for path, subject in zip(paths, subjects, strict=True):
        replace_private(path, authority.issue(subject, days))


def certificates(directory: Path) -> list[Path]:
    """Return the certificate files that ``make`` wrote in ``directory``.

    Renamed copies, symbolic links and other PEM files are skipped. Raises OSError, and CertsError
    if a file has a name that ``make`` uses but cannot be read.
    """
    named = (path for holder in _USES for path in directory.glob(f"{holder}-*.pem"))
    files = (path for path in named if not path.is_symlink())
    return sorted(path for path in files if path.name == _file_name(read(path).subject))


def _file_name(subject: Subject) -> str:
    return f"{subject.holder}-{subject.name}.pem"


def read(path: Path) -> Facts:
    """Describe the first certificate in a file. Raises CertsError, OSError."""
    try:
        with path.open("rb") as file:
            data = read_limited(file)
        certificate = x509.load_pem_x509_certificate(data)
    except FileTooLargeError as error:
        raise CertsError(str(error)) from error
    except ValueError:
        raise CertsError(f"{path}: {pem_fault(data) or 'not a certificate'}") from None
    try:
        return _facts(certificate)
    except ValueError as error:
        raise CertsError(f"{path}: not the certificate of a cluster: {error}") from None


def _facts(certificate: x509.Certificate) -> Facts:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        raise ValueError("it has no subject alternative name") from None
    uris = names.get_values_for_type(x509.UniformResourceIdentifier)
    subject = Subject.of(uris)
    return Facts(subject, certificate.not_valid_before_utc, certificate.not_valid_after_utc)


def _builder(
    subject: Subject,
    key: ec.EllipticCurvePrivateKey,
    days: float,
    begins: datetime.datetime | None = None,
    latest: datetime.datetime | None = None,
) -> x509.CertificateBuilder:
    now = datetime.datetime.now(datetime.UTC)
    ends = (begins or now) + datetime.timedelta(days=days)
    return (
        x509.CertificateBuilder()
        .subject_name(_name(subject))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(begins or now - _CLOCK_SKEW)
        .not_valid_after(min(ends, latest) if latest else ends)
        .add_extension(
            x509.SubjectAlternativeName([x509.UniformResourceIdentifier(subject.uri)]),
            critical=False,
        )
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    )


def _name(subject: Subject) -> x509.Name:
    """Return the distinguished name. Other tools display it; authentication ignores it."""
    return x509.Name(
        [x509.NameAttribute(NameOID.COMMON_NAME, f"raft {subject.holder} {subject.name}")]
    )


def _key_usage(*, signs_certificates: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not signs_certificates,
        key_cert_sign=signs_certificates,
        crl_sign=signs_certificates,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )


def _pem(key: ec.EllipticCurvePrivateKey, *certificates: x509.Certificate) -> bytes:
    secret = key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.NoEncryption(),
    )
    public = [certificate.public_bytes(serialization.Encoding.PEM) for certificate in certificates]
    return b"".join([secret, *public])
