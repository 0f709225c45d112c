"""``raftviz manual``, and the texts that refer to it."""

import ast
import re
import shutil

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.manual.pages import Manual
from raftviz.tui.manual.pager import ManualPager
from tests.repository.test_borders import MODULES, ROOT, nodes

MANUAL = Manual()
FILE_OF_A_CLONE = re.compile(r"\b(docs|tests|schemas|lessons)/[\w/-]+\.\w+|README\.md\b|install -e")
NAMED_PLACE = re.compile(r"raftviz manual ([a-z][\w#-]*)")


def manual(*words):
    return CliRunner().invoke(main, ["manual", *words])


def test_the_list_has_a_line_for_each_page():
    names = [line.split()[0] for line in manual().stdout.splitlines()]
    in_docs = {file.stem for file in ROOT.glob("docs/*.md")}
    assert sorted(names) == sorted(in_docs | {"readme", "lessons", "protocol", "tests"})


def test_a_terminal_gets_a_link_to_each_page(monkeypatch):
    shown = []
    monkeypatch.setattr("raftviz.cli.manual.has_terminal", lambda: True)
    monkeypatch.setattr(ManualPager, "__init__", lambda _pager, _book, place: shown.append(place))
    monkeypatch.setattr(ManualPager, "run", lambda _pager: None)
    assert manual().exit_code == 0
    (place,) = shown
    links = re.findall(r"\]\((.*?)\)", place.markdown())
    assert {MANUAL.address_of(link, place.page) for link in links} >= MANUAL.pages.keys() - {
        "readme"
    }


@pytest.mark.parametrize("name", ["go-lab", "Go-Lab", "go-lab.md", "docs/go-lab.md"])
def test_a_pipe_gets_the_markdown(name):
    assert manual(name).stdout == (ROOT / "docs/go-lab.md").read_text(encoding="utf-8")


@pytest.mark.thorough
def test_a_section_has_its_subsections_and_ends_before_the_next():
    headings = re.findall(r"^#+ .*", manual("commands#conditions").stdout, re.MULTILINE)
    assert headings[0] == "## Conditions"
    assert {heading.split()[0] for heading in headings[1:]} == {"###"}


def test_a_moved_section_is_found_by_its_old_address():
    assert manual("own-raft#clients").stdout == manual("json-protocol#clients").stdout != ""


def test_a_merged_section_opens_the_section_that_has_its_anchor():
    merged = manual("compatibility#from-commit-5d39f32")
    assert merged.stdout.startswith("## Upgrading\n")


@pytest.mark.parametrize(
    ("address", "error"),
    [
        ("golab", "did you mean go-lab?"),
        ("commands#conditons", "did you mean conditions"),
        ("../README", "no page"),
        ("../lessons/tour.md", "no page"),
        (str(ROOT / "README.md"), "no page"),
        ("#", "there are readme, "),
    ],
)
def test_an_unknown_address_is_refused(address, error):
    result = manual(address)
    assert (result.exit_code, result.stdout) == (2, "")
    assert error in result.stderr


def test_a_wheel_has_the_same_pages_and_links(tmp_path):
    shutil.copytree(ROOT / "docs", tmp_path / "raftviz/docs")
    shutil.copytree(ROOT / "lessons", tmp_path / "raftviz/lessons")
    shutil.copytree(ROOT / "schemas", tmp_path / "raft/schemas")
    shutil.copy(ROOT / "README.md", tmp_path / "raftviz")
    shutil.copy(ROOT / "tests/README.md", tmp_path / "raftviz/docs/tests.md")
    wheel = Manual(tmp_path)
    assert [page.text for page in wheel.pages.values()] == [p.text for p in MANUAL.pages.values()]
    assert wheel.address_of("../schemas/README.md#a", wheel.pages["tests"]) == "protocol#a"


def texts_of_module(path):
    """Yield a module's strings, except docstrings that are not help and names of single files."""
    statements = {node.value for node in nodes(path) if isinstance(node, ast.Expr)}
    for node in nodes(path):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            if node not in statements and " " in node.value:
                yield node.value
        elif isinstance(node, ast.FunctionDef) and "cli" in path.parts and node.decorator_list:
            yield ast.get_docstring(node) or ""


def texts_for_users():
    """Yield the messages, help texts, lessons, scenarios, kits and files of the web page."""
    for path in MODULES:
        yield from ((path, text) for text in texts_of_module(path))
    for folder in ("lessons", "raftviz/kits", "raftviz/scenarios", "raftviz/web/page"):
        for path in (ROOT / folder).rglob("*.*"):
            if path.suffix != ".pyc" and path.name not in {"README.md", "__init__.py"}:
                yield path, path.read_text(encoding="utf-8", errors="replace")


@pytest.mark.thorough
def test_no_text_for_users_needs_a_clone():
    without_urls = ((path, re.sub(r"https://\S+", "", text)) for path, text in texts_for_users())
    found = [(path, hit[0]) for path, text in without_urls if (hit := FILE_OF_A_CLONE.search(text))]
    assert found == []


@pytest.mark.thorough
def test_every_page_and_section_that_a_text_names_exists():
    texts = [text for _, text in texts_for_users()] + [page.text for page in MANUAL.pages.values()]
    addresses = {address for text in texts for address in NAMED_PLACE.findall(text)}
    assert "go-lab" in addresses
    for address in addresses:
        MANUAL.find(address)
