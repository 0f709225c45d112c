"""The temporary certificate of a shared screen."""

import sys

import pytest
from cryptography import x509

from raftviz.share import tls
from raftviz.share.endpoint import ShareError


def test_without_cryptography_a_new_certificate_is_refused(monkeypatch):
    tls.self_signed("127.0.0.1")
    monkeypatch.setitem(sys.modules, "cryptography", None)
    with pytest.raises(ShareError, match=r"'cryptography' does not load.*use tls FILE"):
        tls.self_signed("127.0.0.1")


def test_the_certificate_is_for_a_server():
    """Apple's devices require this extended key usage."""
    certificate = x509.load_pem_x509_certificate(tls._key_and_certificate("127.0.0.1"))
    usage = certificate.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
    assert list(usage) == [x509.ExtendedKeyUsageOID.SERVER_AUTH]
