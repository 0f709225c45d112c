"""Formats the options of a lab for a script's ``#!`` line and for a link.

``raftviz.api.flags.read_settings`` is the inverse. This module does not import click.
"""

from __future__ import annotations

from raftviz.api.options import LabOptions
from raftviz.commands.settings import SETTINGS

_ALWAYS_STATED = {"servers", "seed", "simulation"}


def setting_pairs(options: LabOptions) -> list[tuple[str, str]]:
    """Return the flags that reproduce ``options``, each without dashes and with its argument.

    Apart from those in ``_ALWAYS_STATED``, settings that have their default value are omitted.
    """
    defaults = LabOptions()
    stated = {setting.name: getattr(options, setting.name) for setting in SETTINGS}
    stated["rate"] = options.stated_rate
    return [
        (setting.flag, argument)
        for setting in SETTINGS
        if (value := stated[setting.name]) is not None
        and (setting.name in _ALWAYS_STATED or value != getattr(defaults, setting.name))
        for argument in setting.arguments(value)
    ]


def shebang_line(options: LabOptions) -> str:
    """Return the first line of a script that runs with these options."""
    flags = (f"--{flag} {argument}".rstrip() for flag, argument in setting_pairs(options))
    return f"#!/usr/bin/env -S raftviz run {' '.join(flags)}"
