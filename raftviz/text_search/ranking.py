"""Ranks passages for a query, by BM25 over tokens and pairs of adjacent tokens.

A passage gains by covering much of the query, and by having a name or a question that resembles it.
"""

from __future__ import annotations

import difflib
import math
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import pairwise

from raftviz.text_search.results import SearchResult
from raftviz.text_search.words import token_of, words_of

SATURATION = 1.2
"""BM25's k1: how soon further occurrences of a token stop raising the score."""
LENGTH_PENALTY = 0.6
"""BM25's b: how much less an occurrence counts in a long passage."""
QUESTION_WEIGHT = 2
"""The number of occurrences that a token in a passage's questions counts as."""
NAME_WEIGHT = 3
"""The number of occurrences that a token in a passage's name counts as."""
PAIR_WEIGHT = 0.4
"""The worth of two tokens in the query's order, relative to that of one token."""
RESEMBLANCE_BONUS = 1.5
"""The share of its score that a passage gains if a name or a question has the query's tokens."""
MIN_PASSAGES = 8
"""A rarer token counts as if this many passages had it, so that it cannot outweigh the topic."""
REPEAT_FACTOR = 0.9
"""Multiplies a score once for each better result of the same kind, so that the kinds mix."""
EXCERPT_REPEAT_FACTOR = 0.75
"""The same for steps and scenes, which are long and share many common words."""
EXACT_NAME_FACTOR = 2.0
"""Multiplies the score of a passage whose name is the whole query."""
MIN_SHARE = 0.1
"""The share of the best score below which a passage is no result."""
MIN_PREFIX = 3
"""The fewest letters of an unfinished word that are completed."""
MIN_SIMILARITY = 0.82
"""How similar a known word must be to a misspelled one, as ``difflib`` measures it."""
MAX_QUERY = 300
"""The number of a query's characters that are read."""
IMPLIED = "raft"
"""Every question is about Raft, so this word counts only if it is the whole query."""


@dataclass(frozen=True, slots=True)
class SearchPassage:
    """A result, and the texts by which it is found."""

    result: SearchResult
    names: tuple[str, ...]
    body: str
    weight: float = 1.0
    """Multiplies its score."""
    questions: tuple[str, ...] = ()
    """Questions that it answers."""


class SearchIndex:
    """An inverted index of passages."""

    def __init__(self) -> None:
        self._passages: list[SearchPassage] = []
        self._lengths: list[int] = []
        self._counts: defaultdict[str, dict[int, int]] = defaultdict(dict)
        """For each token or pair, its occurrences by the number of the passage."""
        self._named: defaultdict[tuple[str, ...], set[int]] = defaultdict(set)
        """The numbers of the passages, by the tokens of each of their names."""
        self._headings: list[list[set[str]]] = []
        """For each passage, the tokens of each of its names and questions."""
        self._vocabulary: Counter[str] = Counter()

    def add(self, passages: Iterable[SearchPassage]) -> None:
        """Make passages searchable."""
        for number, passage in enumerate(passages, len(self._passages)):
            body = self._learn(passage.body)
            names = [self._learn(name) for name in passage.names]
            questions = [self._learn(question) for question in passage.questions]
            for name in names:
                self._named[tuple(name)].add(number)
            counts = Counter([*body, *_pairs(body)])
            counts.update(dict.fromkeys(_keys(names), NAME_WEIGHT))
            counts.update(dict.fromkeys(_keys(questions), QUESTION_WEIGHT))
            for key, count in counts.items():
                self._counts[key][number] = count
            self._passages.append(passage)
            self._headings.append([set(heading) for heading in names + questions])
            self._lengths.append(len(body))

    def _learn(self, text: str) -> list[str]:
        """Add a text's words to the vocabulary, and return its tokens."""
        words = words_of(text)
        self._vocabulary.update(words)
        return [token_of(word) for word in words]

    def search(self, query: str, *, with_excerpts: bool = True) -> list[SearchResult]:
        """Return the results for a query, the best first."""
        words = words_of(query[:MAX_QUERY])
        words = [word for word in words if word != IMPLIED] or words
        scores = self._scores([token_of(self._corrected(word)) for word in words])
        if not with_excerpts:
            scores = {
                number: score
                for number, score in scores.items()
                if not self._passages[number].result.is_excerpt
            }
        threshold = MIN_SHARE * max(scores.values(), default=0)
        good = {number: score for number, score in scores.items() if score >= threshold}
        return [self._passages[number].result for number in _best_first(self._mixed(good))]

    def _mixed(self, scores: dict[int, float]) -> dict[int, float]:
        """Return the scores, each lowered for the better results of its kind."""
        better: Counter[str] = Counter()
        mixed = {}
        for number in _best_first(scores):
            result = self._passages[number].result
            factor = EXCERPT_REPEAT_FACTOR if result.is_excerpt else REPEAT_FACTOR
            mixed[number] = scores[number] * factor ** better[result.kind]
            better[result.kind] += 1
        return mixed

    def _corrected(self, word: str) -> str:
        """Return the word if it is known, or else its usual completion, or a similar word."""
        if token_of(word) in self._counts or len(word) < MIN_PREFIX:
            return word
        candidates = [known for known, _ in self._vocabulary.most_common() if known[0] == word[0]]
        completions = [known for known in candidates if known.startswith(word)]
        meant = completions or difflib.get_close_matches(word, candidates, 1, MIN_SIMILARITY)
        return meant[0] if meant else word

    def _scores(self, tokens: list[str]) -> dict[int, float]:
        """Score each passage that has any of the tokens. Having several rare ones counts extra."""
        scores: defaultdict[int, float] = defaultdict(float)
        matched: defaultdict[int, float] = defaultdict(float)
        for token in sorted(set(tokens)):
            for number, score in self._bm25(token).items():
                scores[number] += score
                matched[number] += self._rarity(token)
        for pair in _pairs(tokens):
            for number, score in self._bm25(pair).items():
                scores[number] += PAIR_WEIGHT * score
        named = self._named.get(tuple(tokens), ())
        for number in scores:
            scores[number] *= math.sqrt(matched[number]) * self._passages[number].weight
            scores[number] *= 1 + RESEMBLANCE_BONUS * self._resemblance(number, set(tokens))
            if number in named:
                scores[number] *= EXACT_NAME_FACTOR
        return scores

    def _resemblance(self, number: int, query: set[str]) -> float:
        """Return how well a passage's closest heading and the query cover each other, up to 1."""
        best = 0.0
        for heading in self._headings[number]:
            if shared := self._worth(heading & query):
                share_of_query = shared / self._worth(query)
                share_of_heading = shared / self._worth(heading)
                best = max(best, share_of_query * share_of_heading)
        return best

    def _worth(self, tokens: set[str]) -> float:
        """Return the total rarity of those tokens that occur."""
        return math.fsum(self._rarity(token) for token in tokens if token in self._counts)

    def _rarity(self, key: str) -> float:
        """Return the inverse document frequency of a token or a pair that occurs."""
        return math.log(1 + len(self._passages) / max(len(self._counts[key]), MIN_PASSAGES))

    def _bm25(self, key: str) -> dict[int, float]:
        """Return what a token or a pair adds to the score of each passage that has it."""
        counts = self._counts.get(key)
        if not counts:
            return {}
        rarity = self._rarity(key)
        mean_length = sum(self._lengths) / len(self._lengths)
        scores = {}
        for number, count in counts.items():
            length = 1 - LENGTH_PENALTY + LENGTH_PENALTY * self._lengths[number] / mean_length
            scores[number] = rarity * count / (count + SATURATION * length)
        return scores


def _best_first(scores: dict[int, float]) -> list[int]:
    return sorted(scores, key=lambda number: (-scores[number], number))


def _keys(texts: list[list[str]]) -> set[str]:
    """Return the tokens and the pairs that occur in any of the texts."""
    return {key for tokens in texts for key in (*tokens, *_pairs(tokens))}


def _pairs(tokens: list[str]) -> list[str]:
    return [f"{first} {second}" for first, second in pairwise(tokens)]
