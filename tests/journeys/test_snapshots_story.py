"""Next stops at each outcome of InstallSnapshot (Figure 13), and why shows its rule."""

import pytest

from tests.journeys.test_clients_story import ELECTED, three_servers, why
from tests.support.cases import thorough

SENT = ':step until messages.exists(m, m.kind == "snapshot")'
LAGGARD = ":kill 3", ":put x 1", ":advance 30ms", ":snapshot 1", ":restart 3", SENT
CONFLICT = ":isolate 1", ":put x 1 @1", ":timeout 2", ":advance 60ms", ":heal", ":snapshot 2", SENT
OVERTAKEN = (
    *(":put x 1", ":advance 5ms", ":put x 2", ":hold sent AppendEntries 1 -> 3"),
    *(":step until s1.applied == 2", ":snapshot 1", SENT),
    *(":release all", ":deliver AppendEntries 1 -> 3", ":deliver AppendEntriesReply 3 -> 1"),
)
RESENT = (
    *(*LAGGARD, ":hold sent InstallSnapshot 1 -> 3"),
    *(":step until s3.applied == 2 && size(messages) == 1", ":release all"),
)


@pytest.mark.parametrize(
    ("commands", "caption", "rule"),
    [
        pytest.param(RESENT, "S3 ignores a late snapshot", "commit_index = 2", id="late"),
        thorough(LAGGARD, "it lacked entry 2, so it discarded its log", "= no entry"),
        thorough(CONFLICT, "its entry 2 had another term", "discards its entire log"),
        thorough(OVERTAKEN, "it kept the later entries", "keep any entries after 2"),
        thorough(
            (*LAGGARD, ":advance 5ms", ":timeout 3"),
            "the sender's term, 1, is over",
            "current_term = 2",
        ),
    ],
)
def test_an_outcome_has_a_stop_a_caption_and_a_rule(commands, caption, rule):
    with three_servers() as audience:
        audience.skip(*ELECTED, *commands)
        assert caption in audience.skip_to_stop()
        assert rule in " ".join(why(audience).split())
