"""The temporary certificate of a shared screen."""

import sys

import pytest

from raftviz.share import tls
from raftviz.share.endpoint import ShareError


def test_without_cryptography_a_new_certificate_is_refused(monkeypatch):
    tls.self_signed("127.0.0.1")
    monkeypatch.setitem(sys.modules, "cryptography", None)
    with pytest.raises(ShareError, match=r"'cryptography' does not load.*use tls FILE"):
        tls.self_signed("127.0.0.1")
