"""Finds the command that adds an extra to this installation of raftviz.

Where it can, the command names the extra's own packages and leaves raftviz alone. It then keeps
the Python and the other extras, and needs neither the wheel nor the address that raftviz came from.
"""

from __future__ import annotations

import json
import re
import sys
import tomllib
from dataclasses import dataclass
from importlib.metadata import Distribution
from importlib.util import find_spec
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from raft.system.shell import join

NAME = "raftviz"
UV_RECEIPT = "uv-receipt.toml"
"""The file in which ``uv tool install`` records its arguments, at the top of the environment."""
PIPX_METADATA = "pipx_metadata.json"
"""The file that marks an environment of pipx."""


@dataclass(frozen=True)
class Installation:
    """A Python environment that contains raftviz."""

    prefix: Path
    python: str
    base_python: str
    """The interpreter from which the environment was created."""
    search_path: list[str]
    has_pip: bool

    @classmethod
    def current(cls) -> Installation:
        """Return the environment of this process."""
        return cls(
            prefix=Path(sys.prefix),
            python=sys.executable,
            base_python=getattr(sys, "_base_executable", sys.executable),
            search_path=sys.path,
            has_pip=find_spec("pip") is not None,
        )

    def package(self, name: str) -> Distribution | None:
        """Return the metadata of an installed package."""
        return next(iter(Distribution.discover(name=name, path=self.search_path)), None)


def missing_extra(extra: str, purpose: str) -> str:
    """Return the error for a ``purpose`` that needs an extra. Its last line is the command."""
    command = join(install_command(extra, Installation.current()))
    instruction = f"run:\n  {command}"
    if command.startswith('"'):  # quoted for Windows, where PowerShell would take it for a string
        instruction = f"run this in PowerShell:\n  & {command}"
    return f"{purpose} needs the extra `{extra}`. To install it, {instruction}"


def install_command(extra: str, installation: Installation) -> list[str]:
    """Return the words of the command that installs an extra."""
    package = installation.package(NAME)
    if package is None:  # a clone that runs without being installed
        clone = Path(__file__).parents[2]
        return [*_pip_install(installation), "--editable", f"{clone}[{extra}]"]
    if command := _uv_tool_install(extra, installation):
        return command
    requirements = _requirements_of(extra, package)
    prefix = installation.prefix
    # `pipx run` keeps its environments in another folder, which `pipx inject` does not search.
    if (prefix / PIPX_METADATA).is_file() and prefix.parent.name == "venvs":
        return ["pipx", "inject", prefix.name, *requirements]
    if (package.read_text("INSTALLER") or "").strip() == "uv":
        return ["uv", "pip", "install", "--python", installation.python, *requirements]
    return [*_pip_install(installation), *requirements]


def _pip_install(installation: Installation) -> list[str]:
    if installation.has_pip:
        return [installation.python, "-m", "pip", "install"]
    return ["pip", "--python", installation.python, "install"]


def _requirements_of(extra: str, package: Distribution) -> list[str]:
    """Return what a package requires for an extra, without the marker that names the extra."""
    marker = re.compile(rf"\s*(;|\band)\s*extra == ['\"]{re.escape(extra)}['\"]$")
    return [
        marker.sub("", requirement)
        for requirement in package.requires or ()
        if marker.search(requirement)
    ]


def _uv_tool_install(extra: str, installation: Installation) -> list[str] | None:
    """Return the ``uv tool install`` that made this environment, with one more extra.

    uv removes whatever its receipt does not list at the next upgrade, so the extra belongs there.
    Returns None if there is no receipt, or if the command cannot be repeated.
    """
    try:
        receipt = tomllib.loads((installation.prefix / UV_RECEIPT).read_text(encoding="utf-8"))
        tool, *others = receipt["tool"]["requirements"]
    except (OSError, ValueError, KeyError):
        return None
    tool["extras"] = sorted({*tool.get("extras", ()), extra})
    command = ["uv", "tool", "install", "--python", installation.base_python]
    for entry in [tool, *others]:
        origin = _origin(installation.package(entry["name"]))
        # Without the receipt's options, a bare name could be looked up in a different index.
        needs_options = origin is None and "options" in receipt["tool"]
        if needs_options or (origin is not None and _is_gone(origin["url"])):
            return None
        if entry is not tool:
            command.append("--with-editable" if "editable" in entry else "--with")
        elif "editable" in entry:
            command.append("--editable")
        command.append(_requirement(entry, origin))
    return command


def _origin(package: Distribution | None) -> dict[str, Any] | None:
    """Return a package's ``direct_url.json`` (PEP 610), or None if it came from an index."""
    text = package.read_text("direct_url.json") if package else None
    return json.loads(text) if text else None


def _is_gone(url: str) -> bool:
    """Return whether a URL names a local file or folder that no longer exists."""
    from urllib.request import url2pathname  # slow to import

    parts = urlsplit(url)
    return parts.scheme == "file" and not Path(url2pathname(parts.path)).exists()


def _requirement(entry: dict[str, Any], origin: dict[str, Any] | None) -> str:
    """Return an entry of uv's receipt as a requirement (PEP 508)."""
    name: str = entry["name"]
    if extras := entry.get("extras"):
        name += f"[{','.join(extras)}]"
    if origin is None:
        return f"{name}{entry.get('specifier', '')}"
    url = origin["url"]
    if repository := origin.get("vcs_info"):
        url = f"{repository['vcs']}+{url}"
        if revision := repository.get("requested_revision"):
            url += f"@{revision}"
    if subdirectory := origin.get("subdirectory"):
        url += f"#subdirectory={subdirectory}"
    return f"{name} @ {url}"
