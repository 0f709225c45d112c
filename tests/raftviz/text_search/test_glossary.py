"""The glossary's data, and how its terms are found."""

import pytest

from raftviz.text_search.glossary import definitions, mentioned_in, search


def terms(entries):
    return [entry.term for entry in entries]


def test_every_entry_is_short_and_cites_its_source():
    assert len(definitions()) >= 50
    for entry in definitions():
        assert entry.text.count(". ") <= 1, entry.term
        assert "§" in entry.section or "Figure" in entry.section, entry.term


@pytest.mark.thorough
def test_every_spelling_leads_to_its_own_entry():
    for entry in definitions():
        for spelling in entry.spellings:
            assert mentioned_in(spelling) == [entry]
            assert search(spelling)[0] == entry


def test_bold_terms_come_first_and_the_longest_spelling_wins():
    text = "Followers determine an election\ntimeout. Then comes **RequestVote**."
    assert terms(mentioned_in(text)) == ["RequestVote", "follower", "election timeout"]


def test_a_search_also_reads_the_definitions():
    assert terms(search("LOGICAL clock")) == ["term"]
    assert search("paxos(") == []
