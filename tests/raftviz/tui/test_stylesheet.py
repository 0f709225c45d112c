"""The style sheet is parsed again only if its colours change."""

from textual.color import Color

from raftviz.tui.stylesheet import CachedStylesheet


def test_rules_are_kept_until_a_variable_changes():
    sheet = CachedStylesheet()
    sheet.add_source("Screen { color: $ink; }")

    def rule_with(ink):
        sheet.set_variables({"ink": ink})
        sheet.reparse()
        return sheet.rules[0]

    assert rule_with("red") is rule_with("red")
    assert rule_with("blue").styles.color == Color.parse("blue")
