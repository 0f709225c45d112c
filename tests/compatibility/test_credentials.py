"""Secrets and certificates that the releases wrote keep their meaning.

These commands of a release wrote ``golden/credentials/RELEASE``. The keys protect nothing::

    raft secret secret
    raft certs make certs --cluster golden --server 1 --client alice --observer eve --days 3650
"""

import datetime
from pathlib import Path

import pytest

from raft.security import authority, certificate, tls
from raft.security.certificate import Certificate, Holder, Subject
from raft.security.secret import client_secret, is_client_secret, read_secret, write_private

GOLDEN = Path(__file__).parent / "golden" / "credentials"
SECRETS = {
    "5d39f32": b"d4b1798a47c5ed96ca6cbebaa3639408a32f5096afc9ed2335619f0ab101a318",
    "9a1ba67": b"44e704f29ab83e245473780ab1e23d542db3014a0495d0c14bcde89fd6b880c9",
    "1a2f8034": b"4d11ac27179c096c2870c380679ee08c12da448f970dee5c3b42183fea3b4f1d",
    "348488fd": b"8fec0e771ca69cfa8292dfc57d27023e06c5b3155a61cad837f1dda09307c8be",
    "f3829ddd": b"34ed1f0afab33dcfb98857bd36198ccf72527fbff8bbafd4e986213dd44aac02",
    "cc7e194c": b"5beb3580c8545959e3ecc1a623299f4c2b3efecce282c6e6cc7e3f2e114d5e58",
    "bfd5c950": b"40119e9b6e3950aa38a3988a733c054b890da8a3e6436025091a30c6c8d4a68a",
    "6cd2897f": b"82157de43401ca7ea301d58ad11632079ad01f18be05ea602d787712c521c368",
}
EXPIRY = {
    "5d39f32": datetime.date(2036, 12, 23),
    "9a1ba67": datetime.date(2036, 12, 23),
    "1a2f8034": datetime.date(2036, 12, 23),
    "348488fd": datetime.date(2036, 12, 24),
    "f3829ddd": datetime.date(2037, 1, 2),
    "cc7e194c": datetime.date(2037, 1, 2),
    "bfd5c950": datetime.date(2037, 1, 5),
    "6cd2897f": datetime.date(2037, 1, 6),
}
HOLDERS = {
    "client-alice.pem": Subject("golden", Holder.CLIENT, "alice"),
    "observer-eve.pem": Subject("golden", Holder.OBSERVER, "eve"),
    "server-1.pem": Subject("golden", Holder.SERVER, "1"),
}
X509_V_FLAG_NO_CHECK_TIME = 0x200000


@pytest.fixture(params=sorted(SECRETS))
def directory(request, tmp_path):
    """A copy with the modes of the original, which git does not keep."""
    directory = tmp_path / request.param
    directory.mkdir(mode=0o700)
    for path in (GOLDEN / request.param).iterdir():
        write_private(directory / path.name, path.read_bytes())
    return directory


@pytest.fixture(autouse=True)
def no_expiry(monkeypatch):
    """Let OpenSSL check everything but the dates."""

    def new_context(*, server_side):
        context = tls.new_context(server_side=server_side)
        context.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
        return context

    monkeypatch.setattr(certificate, "new_context", new_context)


def connect(server, caller):
    """Return the subjects that the two ends of a TLS connection prove."""
    accepting, calling = server.new_end(server_side=True), caller.new_end(server_side=False)
    while not accepting.established:
        accepting.receive(calling.outgoing())
        calling.receive(accepting.outgoing())
    assert accepting.receive(calling.encrypt(b"hello")) == b"hello"
    return Subject.of(calling.names()), Subject.of(accepting.names())


def test_secrets(directory, caplog):
    secret = read_secret(directory / "secret")
    assert secret == SECRETS[directory.name]
    assert not is_client_secret(secret)
    if directory.name != "5d39f32":  # It has one secret for servers and clients.
        assert read_secret(directory / "secret.client") == client_secret(secret)
    assert caplog.text == ""


@pytest.mark.parametrize("name", HOLDERS)
def test_a_certificate_proves_its_subject(directory, name):
    facts, loaded = authority.read(directory / name), Certificate(directory / name)
    assert (facts.subject, facts.ends.date()) == (HOLDERS[name], EXPIRY[directory.name])
    assert (loaded.subject, loaded.until) == (facts.subject, facts.ends)
    server = Certificate(directory / "server-1.pem")
    assert connect(server, loaded) == (HOLDERS["server-1.pem"], HOLDERS[name])


def test_the_ca_signs_certificates_that_the_old_ones_accept(directory):
    assert [path.name for path in authority.certificates(directory)] == list(HOLDERS)
    subject = Subject("golden", Holder.SERVER, "2")
    begins = authority.read(directory / "ca.pem").begins
    issued = authority.open_authority(directory, "golden").issue(subject, 1, begins)
    write_private(directory / "server-2.pem", issued)
    new, old = Certificate(directory / "server-2.pem"), Certificate(directory / "client-alice.pem")
    assert connect(new, old) == (subject, old.subject)


def test_these_tests_outlive_the_certificates(directory):
    subject = HOLDERS["server-1.pem"]
    begins = datetime.datetime(2001, 1, 1, tzinfo=datetime.UTC)
    expired = authority.read_authority(directory).issue(subject, 1, begins)
    write_private(directory / "expired.pem", expired)
    assert Certificate(directory / "expired.pem").subject == subject
