"""Follows the invitation's story at the automatic rate, and notes what a newcomer sees."""

import re
from collections import defaultdict
from itertools import pairwise

from raftviz.explain.news.dispatch import statement_of
from raftviz.viewer.caption import GATHERING
from raftviz.viewer.invitation import offer_of
from tests.journeys.audience import LONGEST_WAIT, TICK, audience_of

SMALL, LARGE = (80, 24), (120, 30)
SPREAD = 0.003
"""That of a start without a seed."""
ACTION = re.compile(r"  (\S+)  ([A-Z]\w+)")
"""A key on the line, and the verb of its label."""
TALLY = re.compile(r"(\d) (?:of 5 )?(vote|ack)")
MAX_KEYS = 22
HESITATION = 2.0
"""The seconds before each key."""
FIRST_LEADER_SECONDS = 15
MEDIAN_SECONDS = 125


def line_of(audience):
    return audience.picture.text.splitlines()[-2]


def first_start(size, seed):
    return audience_of(size, seed, is_first_start=True, delay_spread=SPREAD)


class GuidedStory:
    """Examines the state in every frame, and the screen after each event or new caption."""

    def __init__(self, audience):
        self.audience = audience
        self.verbs = []
        self.seconds = 0.0
        self.first_leader_at = None
        self.first_candidates = set()
        self._tallies = defaultdict(set)
        """The counts on the cards, by their noun and the number of keys before them."""
        self._captions = set()
        self._outdated = set()
        self._places = []
        """Those of the cards and the logs' rows, from just before the heal."""
        self._drawn = None
        self._leadership = None
        self._leadership_changed = 0.0, 0
        """The real time and the last sequence number before the term or the leader last changed."""
        self._sequence = 0

    def follow(self):
        state = self.audience.state
        self._watch_until_offer()
        while not state.invitation.has_ended:
            for _ in range(round(HESITATION / TICK)):
                self._pass_frame()
            self._watch_until_offer()
            key, verb = ACTION.search(line_of(self.audience)).groups()
            self.verbs.append(verb)
            assert len(self.verbs) <= MAX_KEYS, self.verbs
            if verb == "Heal":
                self._note_places()
            self.audience.press(key)
            self._watch_until_offer()
        self.seconds = self.audience.now
        return self

    @property
    def faults(self):
        """What the story should not have shown, by the name of each check."""
        is_late = len(self.first_candidates) == 1 and self.first_leader_at > FIRST_LEADER_SECONDS
        return {
            "missing counts of votes": {1, 2, 3} - self._tallies["vote", 0],
            "missing counts of acks": {1, 2, 3} - self._tallies["ack", 2],
            "captions without a reason": {text for text in self._captions if ": " not in text},
            "outdated captions": self._outdated,
            "moves at the heal": [new for old, new in pairwise(self._places) if new != old],
            "late first leader": [self.first_leader_at] * is_late,
        }

    def _watch_until_offer(self):
        state = self.audience.state
        deadline = self.audience.now + LONGEST_WAIT
        while not (offer_of(state).key or state.invitation.has_ended):
            assert self.audience.now < deadline, self.audience.transcript
            self._pass_frame()
        self._look()

    def _pass_frame(self):
        self.audience.recorder.advance(TICK)
        state = self.audience.state
        self._check_caption_is_current()
        if self.first_leader_at is None:
            self._note_first_election()
        counts_now = len(self.verbs) <= 2 or self._places
        content = state.statement, state.has_passing_caption, counts_now and state.view.sequence
        if content != self._drawn:
            self._drawn = content
            self._look()

    def _note_first_election(self):
        view = self.audience.state.view
        self.first_candidates |= {server.voted_for for server in view.servers.values()} - {None}
        if view.leader:
            self.first_leader_at = self.audience.now

    def _check_caption_is_current(self):
        """Note a caption that is false, or whose news precedes the latest candidacy or win."""
        view, caption = self.audience.state.view, self.audience.state.caption
        if (view.term, view.leader) != self._leadership:
            self._leadership = view.term, view.leader
            self._leadership_changed = self.audience.now, self._sequence
        self._sequence = view.sequence
        if caption.news is None:
            return
        changed_at, sequence = self._leadership_changed
        is_overtaken = caption.event <= sequence and self.audience.now > changed_at + 2 * GATHERING
        if is_overtaken or statement_of(caption.news, view) != caption.line:
            self._outdated.add(caption.line.text)

    def _look(self):
        self.audience.look_after(0)
        picture = self.audience.picture
        if picture.caption:
            self._captions.add(picture.caption)
        region = self.audience.recorder.explorer.panels.arrangement.regions["cluster"]
        for row in picture.text.splitlines()[region.y : region.bottom]:
            for count, noun in TALLY.findall(row[region.x : region.right]):
                self._tallies[noun, len(self.verbs)].add(int(count))
        if self._places:
            self._note_places()

    def _note_places(self):
        panels = self.audience.recorder.explorer.panels
        regions = panels.arrangement.regions
        rows = [(row.server.id, row.y) for row in panels.logs.table.rows.shown]
        offsets = [regions[name].offset for name in ("cluster", "logs") if name in regions]
        self._places.append((dict(panels.cluster.seats.cards), rows, offsets))
