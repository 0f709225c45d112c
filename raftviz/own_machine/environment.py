"""Finds the folders from which the user's file imports: its project's, and its environment's."""

from __future__ import annotations

import os
import site
import sys
from pathlib import Path

ENVIRONMENT_NAMES = ".venv", "venv", "env"
ENVIRONMENT_VARIABLES = "VIRTUAL_ENV", "CONDA_PREFIX"
_SITE_PACKAGES = "lib/python3*/site-packages", "Lib/site-packages"


def package_root(path: Path) -> Path:
    """Return the folder that holds a file's outermost package, or else the file itself."""
    root = path.parent
    while (root / "__init__.py").is_file() and root.parent != root:
        root = root.parent
    return root


def project_folders(path: Path) -> list[Path]:
    """Return the folders from a file's own up to its package's root and the working directory."""
    root, working = package_root(path), Path.cwd()
    top = working if root.is_relative_to(working) else root
    folders = [folder for folder in path.parents if folder.is_relative_to(top)]
    return list(dict.fromkeys([*folders, working]))


def extend_import_path(path: Path) -> None:
    """Add the project's folders and packages after ours, so that they replace none of ours."""
    folders = project_folders(path)
    # The root comes first, or shop/shop.py would hide the package shop.
    sys.path.extend(dict.fromkeys(map(str, [package_root(path), *folders])))
    if environment := environment_of(folders):
        for pattern in _SITE_PACKAGES:
            for packages in sorted(environment.glob(pattern)):
                site.addsitedir(str(packages))


def extend_node_path() -> None:
    """Let a child that runs Node.js require the project's packages, which the mirror lacks."""
    working = Path.cwd()
    candidates = (folder / "node_modules" for folder in (working, *working.parents))
    if found := [str(folder) for folder in candidates if os.path.isdir(folder)]:
        inherited = os.environ.get("NODE_PATH")
        os.environ["NODE_PATH"] = os.pathsep.join([*found, inherited] if inherited else found)


def environment_of(folders: list[Path]) -> Path | None:
    """Return the project's virtual environment, or else the active one, unless it is ours."""
    own = (folder / name for folder in folders for name in ENVIRONMENT_NAMES)
    candidates = [folder for folder in own if (folder / "pyvenv.cfg").is_file()]
    candidates += [Path(os.environ[name]) for name in ENVIRONMENT_VARIABLES if os.environ.get(name)]
    return next((found for found in candidates if found != Path(sys.prefix)), None)


def import_advice() -> str:
    """Return what helps if a module is not found."""
    version = f"{sys.version_info.major}.{sys.version_info.minor}"
    return (
        "run raftviz in your project's root, with its packages in .venv or the active environment. "
        f"Native ones must be for Python {version}; otherwise install raftviz into that environment"
    )
