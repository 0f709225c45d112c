"""A name is either supported or removed, so no code warns that one is deprecated."""

from tests.repository.test_borders import MODULES, name


def test_no_source_speaks_of_deprecation():
    words = ("deprecat", "futurewarning")
    sources = {name(path): path.read_text(encoding="utf-8").lower() for path in MODULES}
    assert [module for module, text in sources.items() if any(word in text for word in words)] == []
