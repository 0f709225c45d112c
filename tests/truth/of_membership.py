"""The claims of the captions about membership changes (§6), and the runs that show them."""

import re

from raftviz.api.holds import NextStop
from tests.truth.claims import claim, numbers_in
from tests.truth.counts import copies
from tests.truth.reality import is_majority

LEARNERS = "add 4 as learner; add 5 as learner; wait settled"
JOINT = f"{LEARNERS}; kill 4 5; members 3 4 5 by force &; wait 50ms"
"""S1, S2 and S3 use C_old,new, which S1 cannot commit."""
NEXT = str(NextStop())
RUNS = {
    "figure 11": f"{LEARNERS}; freeze; members 1 4 5; {'; '.join([NEXT] * 4)}",
    "leader outside": f"{LEARNERS}; members 3 4 5 by force; wait 10ms; remove 1",
    "write beside a leader outside": (
        f"{LEARNERS}; members 3 4 5 by force &; wait 5ms; put y 2 @1 &; wait 100ms"
    ),
    "removed leader": "delay 1 -> 3 15ms; remove 1 by force; wait 10ms",
    "one of two majorities": f"{JOINT}; put y 2 &; wait 50ms; kill 1; timeout 2; wait 700ms",
    "joint election": f"{JOINT}; kill 1; restart 4; timeout 2; wait 100ms",
    "joint write": (
        f"{LEARNERS}; hold all -> 1; members 1 4 5 by force &; wait 20ms; kill 2; put y 2 &; "
        "wait 20ms; release all; wait 100ms"
    ),
    "joint stall": f"{JOINT}; kill 1; cut RequestVote all; restart 4 5; wait 1500ms",
    "newcomers without a configuration": (
        "kill 2 3; add 4 as learner &; add 5 as learner &; add 6 as learner &; add 7 as learner &; "
        "wait 50ms; kill 1; wait 100ms"
    ),
    "joint read": f"{JOINT}; get x @1 &; wait 50ms; restart 4; wait 200ms",
    "last voter": "members 1",
    "single step": "members 1 2",
    "restart after a change": (
        f"{LEARNERS}; promote 4 5; put y 2; kill all; restart all; timeout 2; wait 100ms"
    ),
    "successor of a removed leader": "remove 1 by force; timeout 2; wait 100ms",
    "joint crashes": f"{LEARNERS}; members 1 4 5 &; wait 5ms; kill 2 4; wait 1ms",
    "joint check-quorum": f"{JOINT}; wait 700ms; restart 4; wait 700ms",
}
SETTINGS = {"joint check-quorum": {"check_quorum": True, "pre_vote": True}}


@claim("{server} is in joint consensus", "it needs majorities of the old and the new voters")
def joint(real, server):
    return server.leads and server.core.configuration.is_joint


@claim("{server} uses a new configuration")
def reconfigured(real, server):
    return server.leads and server.core.configuration_index and not joint(real, server)


@claim("{server} appends {configuration}", "it appends {configuration}")
def appends_configuration(real, server, configuration):
    return server.leads and server.names_configuration(configuration)


@claim("(?:old )?voters (?P<text>S.*)")
def members(real, server, text):
    known = server.core.configuration
    return numbers_in(text) == [*known.outgoing, *known.voters, *known.learners]


@claim("(?:it uses|they use) it at once(?:, before it is committed)?")
def use_at_once(real, names, index):
    using = real.ids(lambda machine: machine.core.configuration_index == index)
    return names.among(using & real.ids(lambda machine: machine.core.commit_index < index))


def _reaches_configuration(real, server, index, configuration):
    count, includes_configuration = real.counts.commits[server.id, index]
    is_named = includes_configuration and count.is_joint == (configuration == "C_old,new")
    return is_named and server.core.commit_index == index


@claim("{server} commits {configuration}")
def commits_configuration(real, server, index, configuration):
    is_first = (server.id, index) not in real.counts.repeated_commits
    return is_first and _reaches_configuration(real, server, index, configuration)


@claim("the change is complete")
def change_is_complete(real, server, index):
    return commits_configuration(real, server, index, "C_new")


@claim("{server} has no vote in C_new")
def has_no_vote(real, server):
    return not any(server.id in voters for voters in server.electorates)


@claim("{server} commits C_new and steps down")
def commits_and_steps_down(real, server, index):
    return _reaches_configuration(real, server, index, "C_new") and not server.leads


@claim("{share} store it(?P<outside>, not counting {server})?")
def committed_by(real, server, index, share, outside=None):
    count, _ = real.counts.commits[server.id, index]
    is_outside = server.id not in count.voters
    return count.share == share and is_majority(share) and is_outside == bool(outside)


@claim("{server} cannot commit {configuration} yet")
def configuration_uncommitted(real, server, index, configuration):
    is_waiting = server.core.commit_index < index == server.core.configuration_index
    return server.leads and is_waiting and server.names_configuration(configuration)


@claim("{server} has not won")
def has_not_won(real, server):
    return server.is_candidate and not server.is_majority(server.core.votes)


@claim("it has {share} votes")
def has_votes(real, server, share):
    return server.share(server.core.votes) == share


@claim("no majority of the (?P<half>old|new)")
def lacks_one_majority(real, server, index, half):
    agreeing = server.known_holders(index) if server.leads else server.core.votes
    has_majority = [is_majority([counts]) for counts in server.share(agreeing)]
    return has_majority == [half != "old", half != "new"]


@claim("{id} is removed", "the lab has stopped it")
def removed(real, id):
    return id not in real.machines


@claim(
    "it committed C_new without counting itself"
    "(?:, and stepped down|, stepped down, and was stopped)?"
)
def removed_itself(real, id):
    commits = (commit for (leader, _), commit in real.counts.commits.items() if leader == id)
    return any(is_own and id not in count.voters for count, is_own in commits)


# --- The drawn groups --------------------------------------------------------------------------

GROUP = re.compile(r"C_(?P<half>old|new)(?P<servers>(?: +S\d+✓?)+) +(?P<verdict>\d.*)")
GROUPS = r" \| (?P<lines>.+)"
"""The lines below a heading. The audit joins them all with " | "."""


def _draws(count, server, lines):
    """Return whether the lines have each voter, each mark and each verdict of a core's count."""
    drawn = [group.groupdict() for group in map(GROUP.fullmatch, lines.split(" | ")) if group]
    if [group["half"] for group in drawn] != (["old", "new"] if count.is_joint else ["new"]):
        return False
    for group, voters, (have, total) in zip(drawn, count.electorates, count.share, strict=True):
        names = [f"S{voter}{'✓' * (voter in count.agreeing)}" for voter in sorted(voters)]
        verdict = "majority" if is_majority([(have, total)]) else "no majority"
        if (group["servers"].split(), group["verdict"]) != (names, f"{have} of {total}: {verdict}"):
            return False
    reason = "not counted" if server.leads else "so it stepped down"
    is_outside = server.id not in count.voters
    return (reason in lines) if is_outside else len(drawn) == len(lines.split(" | "))


@claim(f"{{server}} counts (?:pre-)?votes for term {{term}}{GROUPS}")
def drawn_votes(real, server, lines):
    return _draws(real.counts.latest_votes[server.id], server, lines)


@claim(f"{{server}} won term {{term}}{GROUPS}")
def drawn_win(real, server, term, lines):
    return _draws(real.counts.wins[server.id, term], server, lines)


@claim(f"{{server}} counts copies of (?:index {{index}}|{{configuration}}){GROUPS}")
def drawn_copies(real, server, lines, index=None):
    count = copies(server.core._leadership, index or server.core.configuration_index)
    return _draws(count, server, lines)


@claim(f"{{server}} committed (?:index {{index}}|{{configuration}}){GROUPS}")
def drawn_commit(real, server, lines, index=None):
    last = server.core.commit_index
    return index in (None, last) and _draws(
        real.counts.commits[server.id, last].count, server, lines
    )
