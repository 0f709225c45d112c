"""The active faults of the network: partitions, the rules of links, and held messages."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from decimal import Decimal
from functools import lru_cache
from typing import NamedTuple

from raftviz.model.active_faults.bundles import bundles_of, partition_of
from raftviz.model.active_faults.fault import ActiveFault, group_text
from raftviz.model.link_rules import LinkId, LinkRules
from raftviz.model.text.links import bandwidth_text, delay_text, share_text
from raftviz.model.view import ClusterView, LinkView

MAX_SIDES_NAMED = 3


class _Rule(NamedTuple):
    """One abnormal rule of a link, as the parts of the command that sets it."""

    verb: str
    text: str
    amount: str = ""
    normal_amount: str = ""
    """The amount that removes the rule; empty if another verb does."""
    kind: str = ""


_CUT = _Rule("cut", "cut")


class _Survey:
    """The faults of a view's links at one moment."""

    def __init__(self, view: ClusterView) -> None:
        self.inputs = _inputs(view)
        self._servers = tuple(view.servers)
        initial = LinkRules(delay=view.settings.delay)
        normal = normal_latency(view)
        self.links_by_rule: dict[_Rule, set[LinkId]] = defaultdict(set)
        for links, healthy in ((view.links, normal), (view.client_links, LinkRules())):
            for ends, link in links.items():
                for rule in _rules_of(link, healthy):
                    self.links_by_rule[rule].add(ends)
        self.faults = list(self._faults())
        self.latency_remedies: tuple[str, ...] = ()
        if changed_latency(view) is not None:
            self.latency_remedies = (f"delay {_latency_argument(initial)}",)
            delays = [rule for rule in self.links_by_rule if rule.verb == "delay"]
            remedies = (*self.latency_remedies, *self._set_again(delays, set(view.links)))
            self.faults.insert(0, ActiveFault(f"every link: delay {delay_text(normal)}", remedies))

    def _faults(self) -> Iterator[ActiveFault]:
        for rule, links in self.links_by_rule.items():
            sides, across = partition_of(links, self._servers) if rule == _CUT else ([], set())
            if across:
                named = " | ".join(map(group_text, sides))
                text = named if len(sides) <= MAX_SIDES_NAMED else f"into {len(sides)} groups"
                yield ActiveFault(f"partition {text}", self._remedies(rule, across))
            for bundle in bundles_of(links - across, self._servers):
                text = _words(f"{bundle.text}:", rule.kind, rule.text)
                yield ActiveFault(text, self._remedies(rule, bundle.links))

    def _remedies(self, rule: _Rule, links: set[LinkId]) -> tuple[str, ...]:
        """Return the commands that remove a rule from links, and keep their other rules."""
        others = [other for other in self.links_by_rule if other != rule]
        if rule.normal_amount:
            removal = rule._replace(amount=rule.normal_amount)
        else:
            removal = rule._replace(verb="release" if rule.verb == "hold" else "heal")
        if removal.verb != "heal":
            others = [other for other in others if other.verb == rule.verb]
        elif not others and links == self.links_by_rule[rule]:
            return ("heal all",)
        return (*self._commands(removal, links), *self._set_again(others, links))

    def _set_again(self, rules: list[_Rule], links: set[LinkId]) -> Iterator[str]:
        """Yield the commands that restore rules. General ones come first, as they override."""
        for rule in sorted(rules, key=lambda rule: rule.kind):
            yield from self._commands(rule, links & self.links_by_rule[rule])

    def _commands(self, rule: _Rule, links: set[LinkId]) -> Iterator[str]:
        for bundle in bundles_of(links, self._servers):
            yield _words(rule.verb, rule.kind, bundle.argument, rule.amount)


class _Surveyor:
    """Reuses the last survey: comparing 10,100 links is much cheaper than examining them."""

    _last: _Survey | None = None

    def of(self, view: ClusterView) -> _Survey:
        survey = self._last
        if survey is None or survey.inputs != _inputs(view):
            survey = self._last = _Survey(view)
        return survey


_survey_of = _Surveyor().of


def _inputs(view: ClusterView) -> object:
    links = list(view.links.values())
    return view.settings, list(view.servers), links, dict(view.client_links)


def network_faults(view: ClusterView) -> Iterator[ActiveFault]:
    """Yield the faults of links, and one for all messages that are held singly."""
    yield from _survey_of(view).faults
    held = [f"#{number}" for number, rules in _held(view) if not (rules.held or rules.stalled)]
    if held:
        text = f"message {held[0]} is held" if len(held) == 1 else f"{len(held)} messages are held"
        yield ActiveFault(text, (_words("release", *held),))


def network_remedies(view: ClusterView) -> Iterator[str]:
    """Yield the commands that remove all faults of the network."""
    survey = _survey_of(view)
    if any(not rules.stalled for _, rules in _held(view)):
        yield "release all"
    yield from survey.latency_remedies
    if survey.links_by_rule:
        yield "heal all"


def changed_latency(view: ClusterView) -> LinkRules | None:
    """Return the latency of the whole network if it is not the initial one; otherwise None.

    An initial delay of 0 may be unstated, so a latency then counts from one heartbeat interval.
    """
    settings, normal = view.settings, normal_latency(view)
    if not settings.delay and normal.delay < settings.heartbeat_interval:
        return None
    return None if normal == LinkRules(delay=settings.delay) else normal


def normal_latency(view: ClusterView) -> LinkRules:
    """Return the initial latency or, if no link has that any more, the most common one."""
    links = view.links.values()
    initial = view.settings.delay
    if not links or any(link.delay == initial and not link.jitter for link in links):
        return LinkRules(delay=initial)
    latencies = Counter((link.delay, link.jitter, link.distribution) for link in links)
    [((delay, jitter, distribution), _)] = latencies.most_common(1)
    return LinkRules(delay=delay, jitter=jitter, distribution=distribution)


def _held(view: ClusterView) -> Iterator[tuple[int, LinkRules]]:
    """Yield the id of each held message, with the rules that its link has for it."""
    for number in view.held:
        if (flight := view.flights.get(number)) is not None:
            link = view.links.get((flight.src, flight.dst), LinkView())
            yield number, dict(link.kinds).get(type(flight.message).__name__, link)
        else:
            request = view.requests[number]
            yield number, view.client_links.get((request.src, request.dst), LinkView())


@lru_cache(100)
def _rules_of(link: LinkView, normal: LinkRules) -> tuple[_Rule, ...]:
    """Return a link's abnormal rules for all messages, and then those for single kinds."""
    general = tuple(_abnormal(link, normal))
    by_kind = (
        rule._replace(kind=kind)
        for kind, rules in link.kinds
        for rule in _abnormal(rules, normal)
        if rule not in general
    )
    return (*general, *by_kind)


def _abnormal(rules: LinkRules, normal: LinkRules) -> Iterator[_Rule]:
    if rules.cut:
        yield _CUT
    if rules.stalled:
        yield _Rule("stall", "stalled")
    if rules.reset:
        yield _Rule("reset", "reset")
    if rules.held:
        yield _Rule("hold", "held")
    latency, normal_latency = _latency_argument(rules), _latency_argument(normal)
    if latency != normal_latency:
        yield _Rule("delay", f"delay {delay_text(rules)}", latency, normal_latency)
    shares = {"loss": rules.loss, "duplicate": rules.duplication, "reorder": rules.reordering}
    for verb, share in shares.items():
        if share:
            yield _Rule(verb, f"{verb} {share_text(share)}", f"{_scaled(share, 100)}%", "0%")
    if rules.bandwidth:
        text = f"at most {bandwidth_text(rules.bandwidth)}"
        yield _Rule("bandwidth", text, f"{_scaled(rules.bandwidth, 1)}B/s", "unlimited")


def _latency_argument(rules: LinkRules) -> str:
    delay = f"{_scaled(rules.delay, 1000)}ms"
    if not rules.jitter:
        return delay
    return f"{delay} ±{_scaled(rules.jitter, 1000)}ms {rules.distribution.name.lower()}"


def _scaled(number: float, factor: int) -> str:
    """Return a product without an exponent or a rounding error."""
    return f"{(Decimal(repr(number)) * factor).normalize():f}"


def _words(*words: str) -> str:
    return " ".join(filter(None, words))
