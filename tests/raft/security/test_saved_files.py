"""Secrets and certificates as editors, shells and mail programs save them."""

import os

import pytest

from raft.cli import command_line
from raft.security.certificate import Certificate, Holder
from raft.security.secret import client_secret, read_secret, write_private
from tests.raft.security.certificates import Certs

SECRET = "0123456789abcdef" * 4
SAVED = [
    ("\ufeff{}\r\n", "utf-8", "saved as UTF-8 with a byte order mark"),
    ("\ufeff{}\r\n", "utf-16-le", "saved as UTF-16"),
    ("\ufeff{}\n", "utf-16-be", "saved as UTF-16"),
    ("{}\n", "utf-16-le", "saved as UTF-16"),
    ("{}\r\n", "utf-16-be", "saved as UTF-16"),
    ("\ufeff「{}」\r\n", "utf-16-le", "saved as UTF-16"),
    ("\ufeff{}\n", "utf-32-le", "saved as UTF-32"),
    ("{}\u00a0\n", "utf-8", r"extra character U+00A0"),
    ('"{}" \r\n', "utf-8", r"extra character U+0022"),
]


@pytest.fixture
def save(tmp_path):
    def save(data):
        write_private(tmp_path / "file", data)
        return tmp_path / "file"

    return save


@pytest.mark.parametrize(("form", "encoding", "cause"), SAVED)
def test_a_servers_secret_keeps_its_bytes_with_a_warning(save, caplog, form, encoding, cause):
    data = form.format(SECRET).encode(encoding)
    assert read_secret(save(data)) == data.strip()
    assert cause in caplog.text
    assert SECRET[:16] not in caplog.text


@pytest.mark.parametrize(("form", "encoding"), [saved[:2] for saved in SAVED])
def test_a_clients_secret_is_the_same_however_it_is_saved(save, caplog, form, encoding):
    secret = client_secret(SECRET.encode())
    assert read_secret(save(form.format(secret.decode()).encode(encoding))) == secret
    assert caplog.text == ""


@pytest.mark.parametrize(
    "secret",
    [
        SECRET.encode(),
        b"\xff\xfe" + bytes(range(128, 160)),
        b"\0" + bytes(range(128, 160)),
        bytes(32),
        "a long passé phrase".encode(),
        "a long passé phrase".encode("cp1252"),
    ],
)
def test_other_secrets_get_no_warning(save, caplog, secret):
    assert read_secret(save(secret + b"\r\n")) == secret
    assert caplog.text == ""


@pytest.mark.parametrize("blank", ["", "\n", "\r\n"])
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_byte_order_mark_alone_is_no_secret(save, encoding, blank):
    with pytest.raises(ValueError, match="holds no secret"):
        read_secret(save(blank.encode(encoding)))


@pytest.fixture
def pem(tmp_path):
    return Certs(tmp_path / "c").file(Holder.SERVER, 1).read_text()


def test_a_certificate_saved_by_notepad_works(save, pem):
    assert Certificate(save(pem.replace("\n", "\r\n").encode("utf-8-sig"))).subject.server == 1


@pytest.mark.parametrize(
    ("spoil", "cause"),
    [
        (lambda pem: pem.encode("utf-16"), "saved as UTF-16"),
        (lambda pem: pem.replace(" ", "\u00a0").encode(), r"line 1 has the character U\+00A0"),
        (lambda pem: pem.replace("\n", "\n  ").encode(), r"line \d+ is indented"),
    ],
)
def test_the_cause_of_an_unreadable_certificate_is_named(save, pem, spoil, cause):
    with pytest.raises(ValueError, match=cause):
        Certificate(save(spoil(pem)))


@pytest.mark.parametrize(
    "line",
    [
        "get x --cluster c --server 1=127.0.0.1:1 --secret-file ca.pem",
        "get x --server 1=127.0.0.1:1 --certificate ca.pem",
        "certs show ca.pem",
        "certs make . --server 1",
        "certs renew .",
        "secret ca.pem",
    ],
)
def test_a_huge_file_is_refused_with_the_limit(tmp_path, monkeypatch, capsys, line):
    monkeypatch.chdir(tmp_path)
    write_private(tmp_path / "ca.pem", b"")
    os.truncate(tmp_path / "ca.pem", 2 * 1024**3)
    try:
        status = command_line.main(line.split())
    except SystemExit as end:
        status = end.code
    assert status == 2
    assert "ca.pem: too large for a secret or a certificate; the limit is 1 MiB" in (
        capsys.readouterr().err
    )
