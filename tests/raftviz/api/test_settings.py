"""Every row of the table of settings survives each form in which it is written."""

from dataclasses import fields, replace
from urllib.parse import urlencode

import pytest

from raftviz.api.flags import read_settings, resolve_options
from raftviz.api.options import LabOptions, options_of, started_event
from raftviz.api.shebang import setting_pairs, shebang_line
from raftviz.commands.begin import Begin
from raftviz.commands.language import parse
from raftviz.commands.settings import SETTINGS
from raftviz.model.simulation import SIMULATION_VERSION
from raftviz.web.address import parse_link

UNUSUAL = {
    "servers": 3,
    "seed": 0,
    "simulation": 1,
    "delay": 0.02,
    "delay_spread": 0.0025,
    "rate": 0.05,
    "heartbeat": 0.0125,
    "election_timeout": (0.2, 1.5),
    "snapshot_entries": 0,
    "pre_vote": True,
    "check_quorum": True,
    "one_entry": True,
    "textbook": True,
    "exact": True,
    "in_process": True,
    "broken": ("vote-twice",),
}
OPTIONS = LabOptions(**UNUSUAL)
IN_BEGIN = [setting.name for setting in SETTINGS if setting.keyword]


def test_the_table_has_every_option_without_an_effect():
    effects = {"directory", "record", "programs", "machine", "real_time", "maelstrom", "auto_rate"}
    effects.add("program_flags")  # it only repeats how the programs were named
    effects.add("overwrite")
    effects.add("awaits_frame")
    names = {setting.name for setting in SETTINGS}
    assert names == {field.name for field in fields(LabOptions)} - effects == set(UNUSUAL)
    assert set(IN_BEGIN) == {field.name for field in fields(Begin)}


@pytest.mark.parametrize("rules", [("vote-twice",), ("vote-twice", "older-terms-committed"), ()])
def test_a_shebang_line_is_read_back(rules):
    options = replace(OPTIONS, broken=rules)
    assert resolve_options(read_settings(shebang_line(options).split()[4:])) == options


def test_a_shebang_line_omits_defaults():
    expected = f"--servers 5 --seed 7 --simulation {SIMULATION_VERSION}"
    assert shebang_line(LabOptions(seed=7)) == f"#!/usr/bin/env -S raftviz run {expected}"


def test_a_link_is_read_back():
    assert parse_link(f"?{urlencode(setting_pairs(OPTIONS))}").options == OPTIONS


def test_a_begin_command_is_read_back():
    for begin in (Begin(**{name: UNUSUAL[name] for name in IN_BEGIN}), Begin(pre_vote=False)):
        assert parse(str(begin)) == begin


def test_the_first_event_records_every_setting():
    assert options_of(started_event(OPTIONS)) == OPTIONS
