"""A settings file that a release wrote keeps its meaning.

Release dc82badc wrote ``golden/settings/dc82badc/settings.toml`` with one ``SettingsFile.save`` for
each setting. Releases 1a2f8034, 348488fd, f3829ddd, cc7e194c, bfd5c950 and 6cd2897f write the same
file.
"""

from pathlib import Path

from raftviz.viewer.preferences.document import Preferences
from raftviz.viewer.preferences.file import SettingsFile

GOLDEN = Path(__file__).parent / "golden" / "settings"


def test_every_setting_is_read():
    expected = Preferences(theme="colour-blind", layout="logs", ascii=True, invitation=False)
    assert SettingsFile(GOLDEN / "dc82badc" / "settings.toml").load() == (expected, "")
