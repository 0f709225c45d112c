"""The scripts in ``.ci/``, the workflows that call them, and the description of a release."""

import ast
import os
import re
import runpy
import shutil
import subprocess
import tomllib

import pytest

from raftviz.cli.course import _is_content
from tests.docs.pages import Page
from tests.support.paths import ROOT
from tests.support.systems import linux_only

SCRIPTS = sorted(path for path in (ROOT / ".ci").iterdir() if path.is_file())
WORKFLOWS = sorted((ROOT / ".github" / "workflows").iterdir())
SELECTION = re.compile(r"(?<![\w/])tests/[\w/{},.:]*[\w}]")
"""A path below ``tests/``, perhaps with a test's name and the shell's braces."""
ADDRESS = "https://example.org/owner/repository"
FILES = f"{ADDRESS}/blob/v1.2.3"
IMAGES = f"{ADDRESS}/raw/v1.2.3"


def expand_braces(word):
    result = subprocess.run(["bash", "-c", f"echo {word}"], capture_output=True, check=True)
    return result.stdout.decode().split()


def exists(selection):
    path, _, function = selection.partition("::")
    if not function:
        return (ROOT / path).exists()
    module = ast.parse((ROOT / path).read_text(encoding="utf-8"))
    return any(getattr(statement, "name", None) == function for statement in module.body)


@pytest.mark.parametrize("script", SCRIPTS, ids=lambda script: script.name)
def test_a_script_selects_only_tests_that_exist(script):
    words = SELECTION.findall(script.read_text(encoding="utf-8"))
    selections = [selection for word in words for selection in expand_braces(word)]
    assert [selection for selection in selections if not exists(selection)] == []


@pytest.mark.parametrize("workflow", WORKFLOWS, ids=lambda workflow: workflow.name)
def test_a_workflow_calls_executable_scripts_and_grants_nothing_by_default(workflow):
    text = workflow.read_text(encoding="utf-8")
    scripts = re.findall(r"run: (\.ci/\S+)", text)
    assert scripts
    assert [script for script in scripts if not os.access(ROOT / script, os.X_OK)] == []
    assert "\npermissions: {}\n" in text
    assert text.count("actions/checkout@") == text.count("persist-credentials: false")


def stages_of(script):
    (names,) = re.findall(r"^stages=\((.*)\)$", (ROOT / script).read_text("utf-8"), re.MULTILINE)
    return names.split()


@pytest.mark.parametrize("script", [".ci/run", ".ci/slow"])
def test_a_script_runs_every_stage_that_it_defines(script):
    defined = re.findall(r"^stage_(\w+)\(\)", (ROOT / script).read_text("utf-8"), re.MULTILINE)
    assert [name.replace("_", "-") for name in defined] == stages_of(script)


@pytest.mark.parametrize("script", [".ci/run", ".ci/slow"])
def test_the_manual_describes_every_stage(script):
    page = (ROOT / "tests" / "README.md").read_text("utf-8")
    assert [name for name in stages_of(script) if f"\n| `{name}` |" not in page] == []


def test_the_manual_names_the_python_of_each_stage_that_has_its_own():
    tools = (ROOT / ".ci" / "tools.sh").read_text("utf-8")
    script = "".join((ROOT / ".ci" / name).read_text("utf-8") for name in ("run", "slow"))
    page = (ROOT / "docs" / "compatibility.md").read_text("utf-8")
    releases = dict(re.findall(r"(\w+)=(3\.\d+)", tools))
    stages = re.findall(r"stage_(\w+)\(\) \{[^}]*(?:pytest|project)_on \$(\w+)", script)
    tested = {(releases[variable], stage.replace("_", "-")) for stage, variable in stages}
    documented = set(re.findall(r"(3\.\d+)\s\(`\.ci/(?:run|slow) ([\w-]+)`\)", page))
    assert tested
    assert tested == documented


@pytest.mark.parametrize(("script", "name"), [(".ci/run", "tests.yml"), (".ci/slow", "slow.yml")])
def test_each_stage_is_a_job_on_github(script, name):
    workflow = (ROOT / ".github" / "workflows" / name).read_text("utf-8")
    assert f"stage: [{', '.join(stages_of(script))}]" in workflow


THREE_STAGES = """
set -euo pipefail
source .ci/tools.sh
source .ci/stages.sh
stages=(first fails-midway last)
stage_first() { echo ran first; }
stage_fails_midway() { (exit 3); echo ran on; }
stage_last() { echo ran last; warn "NO WINE" &>/dev/null; }
run_stages check "$@"
"""


@linux_only("the scripts need bash 4.3")
@pytest.mark.parametrize(
    ("names", "status", "ran", "ending"),
    [
        ("", 3, ["first"], r"fails-midway FAILED after .*\nto continue: check fails-midway last"),
        (
            "last first",
            0,
            ["last", "first"],
            r"first passed in \d+ min .*\n.*\nWARNING: NO WINE",
        ),
        ("first typo", 2, [], r"no stage 'typo'; expected some of: first fails-midway last"),
    ],
)
def test_stages_run_by_name_until_one_fails(names, status, ran, ending):
    command = ["bash", "-c", THREE_STAGES, "check", *names.split()]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert result.returncode == status
    assert re.findall(r"ran (\w+)", result.stdout) == ran
    assert re.search(f"{ending}$", result.stdout + result.stderr)


@linux_only("the scripts need bash 4.3")
@pytest.mark.parametrize(("failure", "status"), [("(exit 3)", 3), ("bounded 0.01s sleep 60", 124)])
def test_slow_stages_go_on_after_a_failure_or_a_timeout(failure, status):
    script = "goes_on_after_failure=true" + THREE_STAGES.replace("(exit 3)", failure)
    result = subprocess.run(["bash", "-c", script], cwd=ROOT, capture_output=True, text=True)
    assert result.returncode == status
    summary = r"first passed .*\nfails-midway FAILED .*\nlast passed .*\n"
    assert re.search(f"{summary}to continue: check fails-midway\n", result.stdout)


@pytest.mark.parametrize(
    "name",
    [".gitkeep", ".draft.md", "README.md", "readme.txt", "notes.pdf", "a.md", "a.txt", "A.MD"],
)
def test_the_site_gets_a_course_exactly_if_the_command_finds_a_lesson(name, tmp_path):
    (tmp_path / name).touch()
    (tmp_path / "drafts").mkdir()
    (tmp_path / "drafts" / "later.md").touch()
    command = ["bash", "-c", 'source .ci/tools.sh && has_lessons "$0"', tmp_path]
    found = subprocess.run(command, cwd=ROOT).returncode == 0
    assert found == _is_content(tmp_path / name)


@pytest.fixture
def refusal_of_release(tmp_path):
    """Run ``.ci/release`` in a repository of version 1.2.3, whose tag names an earlier commit."""
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci")
    (tmp_path / "raftviz").mkdir()
    (tmp_path / "raftviz" / "__init__.py").write_text('__version__ = "1.2.3"\n')
    plain = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    git = ["git", "-c", "user.name=Owner", "-c", "user.email=owner@example.org"]
    for step in ("init", "add .", "commit -m one", "tag v1.2.3", "commit --allow-empty -m two"):
        subprocess.run(
            [*git, *step.split()], cwd=tmp_path, env=plain, capture_output=True, check=True
        )

    def refusal(arguments, environment):
        command = [tmp_path / ".ci" / "release", *arguments]
        result = subprocess.run(command, env=plain | environment, capture_output=True, text=True)
        assert result.returncode == 2, result.stderr
        return result.stderr

    return refusal


RUNNER = {
    "GITHUB_ACTIONS": "true",
    "GITHUB_REF_NAME": "v2.0",
    "GITHUB_SERVER_URL": "https://example.org",
    "GITHUB_REPOSITORY": "owner/repository",
}


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("arguments", "environment", "message"),
    [
        ([], {}, "expected a tag and an address"),
        (["v1.2.3", "git@example.org:owner/repository"], {}, "expected an address such as"),
        (["v1.2.4", ADDRESS], {}, "expected the tag v1.2.3, not 'v1.2.4'"),
        ([], RUNNER, "expected the tag v1.2.3, not 'v2.0'"),
        (["v1.2.3", ADDRESS], {}, "v1.2.3 names another commit"),
    ],
)
def test_a_release_is_refused(arguments, environment, message, refusal_of_release):
    assert message in refusal_of_release(arguments, environment)


def pyproject_of_checkout():
    """Return our ``pyproject.toml``. In a release's sdist, revert what ``.ci/describe.py`` did."""
    text = (ROOT / "pyproject.toml").read_text(encoding="utf-8")
    if tomllib.loads(text)["project"]["readme"] != "DESCRIPTION.md":
        return text
    without_urls, _, _ = text.rpartition("[project.urls]")
    return without_urls.replace('readme = "DESCRIPTION.md"', 'readme = "README.md"')


def describe(source, readme, monkeypatch, address=ADDRESS):
    """Run ``.ci/describe.py`` on a source with this README, and return the description's file."""
    (source / "pyproject.toml").write_text(pyproject_of_checkout(), encoding="utf-8")
    (source / "README.md").write_text(readme, encoding="utf-8")
    monkeypatch.setattr("sys.argv", ["describe.py", str(source), address, "v1.2.3"])
    runpy.run_path(str(ROOT / ".ci" / "describe.py"), run_name="__main__")
    settings = tomllib.loads((source / "pyproject.toml").read_text(encoding="utf-8"))
    return source / settings["project"]["readme"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("readme", "description"),
    [
        ("[a](docs/a.md#part)", f"[a]({FILES}/docs/a.md#part)"),
        ('[`a`](./LICENSE "title")', f'[`a`]({FILES}/LICENSE "title")'),
        ("[two\nlines](#limits)", f"[two\nlines]({FILES}/README.md#limits)"),
        ("[![a](a.svg)](/a.md)", f"[![a]({IMAGES}/a.svg)]({FILES}/a.md)"),
        ("[a]\n\n[a]: a.md", f"[a]\n\n[a]: {FILES}/a.md"),
        ('<img src="a.png">', f'<img src="{IMAGES}/a.png">'),
        ("[a](https://example.com/a.md)", "[a](https://example.com/a.md)"),
        ("`f[0](x)` [a](a.md) `y`", f"`f[0](x)` [a]({FILES}/a.md) `y`"),
        ("```\n` f[0](x)\n```\n[a](a.md)", f"```\n` f[0](x)\n```\n[a]({FILES}/a.md)"),
    ],
)
def test_a_description_has_absolute_links(readme, description, tmp_path, monkeypatch):
    assert describe(tmp_path, readme, monkeypatch).read_text(encoding="utf-8") == description


def test_a_link_that_stays_relative_stops_the_release(tmp_path, monkeypatch):
    with pytest.raises(SystemExit, match=r"cannot make the link to a\.md absolute"):
        describe(tmp_path, "[a](<a.md>)", monkeypatch)


def test_the_description_is_the_readme_with_other_links(tmp_path, monkeypatch):
    readme = Page(ROOT / "README.md")
    description = Page(describe(tmp_path, readme.text, monkeypatch, address=f"{ADDRESS}.git"))
    assert (tmp_path / "README.md").read_text(encoding="utf-8") == readme.text
    assert [block.text for block in description.blocks] == [block.text for block in readme.blocks]
    for (_, before), (_, after) in zip(readme.links(), description.links(), strict=True):
        if before.startswith("https://"):
            assert after == before
        else:
            assert after.startswith((FILES, IMAGES))
            assert after.endswith(before)
