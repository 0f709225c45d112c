"""How the lab words the errors of its clients."""

import pytest

from raft import AccessDeniedError, DeclinedError, GivenUpError, Refusal, UnreachableError
from raftviz.lab.cluster.operations import error_text


@pytest.mark.parametrize(
    ("error", "text"),
    [
        (UnreachableError(2, "127.0.0.1:7002: timed out"), "S2 did not answer"),
        (AccessDeniedError(2, "127.0.0.1:7002: wrong secret"), "server 2: wrong secret"),
        (DeclinedError(1, Refusal.BUSY, "too many requests"), "S1 declined (too many requests)"),
        (GivenUpError(1, Refusal.GIVEN_UP, "the transfer timed out"), "the transfer timed out"),
    ],
)
def test_an_error_says_what_the_server_did_without_its_address(error, text):
    assert error_text(error) == text
