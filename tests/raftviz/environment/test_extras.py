"""The command that installs an extra, for each way in which raftviz can be installed."""

import json
import sys

import pytest

from raft.system.shell import split
from raftviz.environment.extras import Installation, install_command, missing_extra

PNG = "resvg-py<1,>=0.5"
METADATA = f"""\
Name: raftviz
Version: 1
Requires-Dist: click<9,>=8.1
Requires-Dist: {PNG}; extra == 'png'
Requires-Dist: uvloop<1; (sys_platform != 'win32') and extra == 'fast'
"""
UV_TOOL = ["uv", "tool", "install", "--python", "base"]
UV_PIP = ["uv", "pip", "install", "--python", "python", PNG]


def installed(prefix, installer="pip", origin=None, files=(), has_pip=True):
    info = prefix / "raftviz-1.dist-info"
    info.mkdir(parents=True)
    (info / "METADATA").write_text(METADATA)
    (info / "INSTALLER").write_text(f"{installer}\n")
    if origin:
        (info / "direct_url.json").write_text(json.dumps(origin))
    for name, text in dict(files).items():
        (prefix / name).write_text(text)
    return Installation(prefix, "python", "base", [str(prefix)], has_pip)


def uv_tool(prefix, requirements, origin=None, more=""):
    receipt = f"[tool]\nrequirements = [{requirements}]\n{more}"
    return installed(prefix, "uv", origin, {"uv-receipt.toml": receipt})


@pytest.mark.parametrize(
    ("folder", "how", "command"),
    [
        ("env", {}, ["python", "-m", "pip", "install", PNG]),
        ("env", {"has_pip": False}, ["pip", "--python", "python", "install", PNG]),
        ("env", {"installer": "uv"}, UV_PIP),
        ("env", {"installer": "uv", "files": {"uv-receipt.toml": "[damaged"}}, UV_PIP),
        ("venvs/rv2", {"files": {"pipx_metadata.json": "{}"}}, ["pipx", "inject", "rv2", PNG]),
        ("run/1f", {"installer": "uv", "files": {"pipx_metadata.json": "{}"}}, UV_PIP),
    ],
)
def test_the_installer_of_raftviz_adds_the_packages_of_the_extra(tmp_path, folder, how, command):
    assert install_command("png", installed(tmp_path / folder, **how)) == command


def test_a_requirement_keeps_its_platform_marker(tmp_path):
    assert install_command("fast", installed(tmp_path))[-1] == "uvloop<1; (sys_platform != 'win32')"


def test_uv_tool_keeps_the_python_the_extras_and_other_packages(tmp_path):
    requirements = '{name="raftviz", extras=["page"]}, {name="six", specifier=">=1"}'
    url = tmp_path.as_uri()
    command = install_command("png", uv_tool(tmp_path, requirements, {"url": url}))
    assert command == [*UV_TOOL, f"raftviz[page,png] @ {url}", "--with", "six>=1"]


def test_uv_tool_keeps_the_git_revision(tmp_path):
    origin = {
        "url": "https://git.example/r",
        "vcs_info": {"vcs": "git", "requested_revision": "v1"},
    }
    command = install_command("png", uv_tool(tmp_path, '{name="raftviz"}', origin))
    assert command == [*UV_TOOL, "raftviz[png] @ git+https://git.example/r@v1"]


def test_uv_tool_stays_editable(tmp_path):
    url = tmp_path.as_uri()
    installation = uv_tool(tmp_path, '{name="raftviz", editable="."}', {"url": url})
    assert install_command("png", installation) == [*UV_TOOL, "--editable", f"raftviz[png] @ {url}"]


def test_uv_tool_names_an_index_only_if_raftviz_came_from_the_default_one(tmp_path):
    default = uv_tool(tmp_path / "a", '{name="raftviz"}')
    assert install_command("png", default) == [*UV_TOOL, "raftviz[png]"]
    other = uv_tool(tmp_path / "b", '{name="raftviz"}', more='[tool.options]\nfind-links=["x"]')
    assert install_command("png", other) == UV_PIP


def test_uv_tool_does_not_need_a_wheel_that_was_deleted(tmp_path):
    origin = {"url": (tmp_path / "deleted.whl").as_uri()}
    assert install_command("png", uv_tool(tmp_path, '{name="raftviz"}', origin)) == UV_PIP


def test_a_clone_that_is_not_installed_is_named_by_its_path(tmp_path, pytestconfig):
    command = install_command("png", Installation(tmp_path, "python", "base", [], True))
    assert command[-2:] == ["--editable", f"{pytestconfig.rootpath}[png]"]


@pytest.mark.parametrize(("extra", "package"), [("png", "resvg-py"), ("page", "deno")])
def test_the_last_line_of_the_error_is_the_command(extra, package):
    words = split(missing_extra(extra, "this").splitlines()[-1])
    assert sys.executable in words
    assert words[-1].startswith(package)


def test_powershell_is_told_to_call_a_python_whose_path_is_quoted(monkeypatch):
    monkeypatch.setattr("raft.system.shell.IS_WINDOWS", True)
    monkeypatch.setattr(
        "raftviz.environment.extras.install_command", lambda *_: [r"C:\A B\python", "-m"]
    )
    assert missing_extra("png", "this").endswith('in PowerShell:\n  & "C:\\A B\\python" -m')
