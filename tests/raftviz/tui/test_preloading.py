"""The terminal reads the lessons and the glossary before their keys are pressed."""

from raft.deterministic.loop import simulate
from raftviz.lesson.curriculum.listing import sections
from raftviz.lesson.parsing.outline import outline
from raftviz.text_search.glossary import definitions
from raftviz.tui.preloading import preload


def test_the_list_of_lessons_and_the_glossary_then_parse_nothing(monkeypatch):
    monkeypatch.setattr("raftviz.lesson.library.outline", outline)  # without the tests' own cache
    caches = outline, definitions
    for cache in caches:
        cache.cache_clear()
    simulate(preload())
    parsed = [cache.cache_info().misses for cache in caches]
    assert sections()
    assert definitions()
    assert [cache.cache_info().misses for cache in caches] == parsed
