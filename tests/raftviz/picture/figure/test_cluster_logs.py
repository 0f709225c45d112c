"""The figure of a cluster's logs, from its view to the SVG."""

from itertools import permutations

import pytest

from raft.core.events import Role
from raft.core.messages import Entry, EntryKind
from raftviz.model.server.log import LogView
from raftviz.model.server.process import ProcessView
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView, LinkView
from raftviz.picture.describer.cluster import diagram_of
from raftviz.picture.describer.focus import Focus, usual_marks
from raftviz.picture.figure.colours import BLACK_AND_WHITE
from raftviz.picture.figure.diagram import EntryLook
from raftviz.picture.figure.drawer import draw_pages
from raftviz.script.example import NO_EXAMPLE, parse_example
from raftviz.script.subject import NO_SUBJECT, parse_subject
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from tests.raftviz.picture.clusters import kill
from tests.raftviz.picture.figure.reading import words
from tests.raftviz.viewer.presenting import present


def entries(*terms):
    return [Entry(term, data=b"invented") for term in terms]


def cluster(*states):
    view = ClusterView()
    for number, state in enumerate(states, 1):
        view.servers[number] = ServerView(number, **{"process": ProcessView(alive=True)} | state)
    view.links = dict.fromkeys(permutations(view.servers, 2), LinkView())
    return view


def described(view, subject="", example=""):
    """Return the diagram of a scene."""
    state = ScreenState(live=Moment(view))
    present(
        state,
        subject=parse_subject(subject) if subject else NO_SUBJECT,
        example=parse_example(example) if example else NO_EXAMPLE,
    )
    return diagram_of(Focus(state, usual_marks(state), is_sequel=True))


def svg_of(view, subject="", example=""):
    (figure,) = draw_pages([described(view, subject, example)], BLACK_AND_WHITE)
    return figure.svg


def test_a_slide_has_the_labels_and_indexes_of_its_example_and_no_commands():
    view = cluster(
        {"log": LogView(entries(1, 2, 3)), "role": Role.LEADER, "term": 3, "commit_index": 2},
        {"log": LogView(entries(1, 2, 3)), "term": 3},
    )
    kill(view.servers[2])
    scene = "S2 index 3", "S2 as (a), from index 2"
    logs = "log index 2 3 S1 leader term 3 2 3 (a) crashed term 3 2 3"
    assert words(svg_of(view, *scene)) == f"{logs} known to be committed not known to be committed"
    leader, follower = described(view, *scene).logs
    looks = [entry.look for entry in leader.entries.values()]
    assert looks == [EntryLook.COMMITTED, EntryLook.STORED]
    assert [log.entries[3].is_subject for log in (leader, follower)] == [False, True]


@pytest.mark.parametrize(
    ("role", "term", "look"),
    [
        (Role.LEADER, 6, EntryLook.STORED),
        (Role.FOLLOWER, 7, EntryLook.STORED),
        (Role.LEADER, 7, EntryLook.COMMITTED),
        (Role.FOLLOWER, 8, EntryLook.COMMITTED),
    ],
)
def test_the_commits_of_an_examples_set_up_are_not_marked(role, term, look):
    view = cluster({"log": LogView(entries(1)), "commit_index": 1, "role": role, "term": term})
    (log,) = described(view, example="after term 7").logs
    assert log.entries[1].look is look


@pytest.mark.parametrize(
    ("example", "commands"), [("after term 1", ["", "no-op"]), ("", ["no-op", "no-op"])]
)
def test_commands_appear_where_equal_terms_would_hide_a_difference(example, commands):
    first, second = Entry(1, EntryKind.NOOP), Entry(2, EntryKind.NOOP)
    view = cluster({"log": LogView([first, second])}, {"log": LogView([first, *entries(2)])})
    log, _ = described(view, example=example).logs
    assert [entry.command for entry in log.entries.values()] == commands


@pytest.mark.parametrize(
    ("subject", "shown", "ellipses"), [("S1", 100, 1), ("index 1", 1, 1), ("index 50", 50, 2)]
)
def test_a_long_log_is_cut_to_its_highlighted_or_latest_entries(subject, shown, ellipses):
    texts = words(svg_of(cluster({"log": LogView(entries(1) * 100)}), subject)).split()
    assert str(shown) in texts
    assert texts.count("…") == ellipses
