"""The page on stock web servers, and on hosts that fail to deliver one of its files."""

from __future__ import annotations

import shutil
from importlib.util import find_spec

import pytest

from tests.raftviz.web.browser import CHROMIUM, HAS_PICTURE, browser, drawn
from tests.raftviz.web.host import STOCK_SERVERS, Link, served, served_by
from tests.raftviz.web.test_opening import LIVE, reads
from tests.support.systems import linux_only

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

MAX_LESSON_BYTES = 10_260_000
CAUSES = {"missing": "answers 404", "mistyped": "wrong type", "truncated": "is incomplete"}


@linux_only("the configurations include Debian's files")
@pytest.mark.parametrize("server", STOCK_SERVERS)
def test_the_page_loads_from_a_stock_server_below_a_path(page_folder, tmp_path, server):
    (program, *_), _ = STOCK_SERVERS[server]
    if program is None:
        pytest.skip(f"needs {server}")
    with served_by(server, page_folder) as address, browser(tmp_path) as page:
        page.open(f"{address}?seed=7")
        page.until(f"{LIVE} && {drawn('5 of 5 up')}")
        assert page.evaluate("document.getElementById('failure').hidden")
        assert page.errors == []


def test_gzipped_files_load_whatever_their_type_and_encoding(page_folder, tmp_path):
    link = Link()
    link.declares_gzip = True
    link.types["pyodide.asm.wasm.gz"] = "application/octet-stream"
    with served(page_folder, link) as address, browser(tmp_path) as page:
        page.open(f"{address}?seed=7")
        page.until(LIVE)
        assert page.errors == []


def test_a_live_lesson_loads_little_from_a_host_that_does_not_compress(page_folder, tmp_path):
    link = Link()
    with served(page_folder, link) as address, browser(tmp_path) as page:
        page.open(f"{address}?lesson=elections")
        page.until(LIVE)
        assert page.errors == []
    assert sum(size for _, size in link.sent) < MAX_LESSON_BYTES


@pytest.mark.parametrize(
    ("name", "fault"),
    [
        *(("page.js", fault) for fault in CAUSES),
        ("painter.js", "missing"),
        ("projector.js", "mistyped"),
        ("page.css", "truncated"),
        ("sheet.css", "mistyped"),
        ("tour-desktop.film", "truncated"),
        ("xterm.js", "truncated"),
        ("worker.js", "missing"),
        ("pyodide.asm.js", "mistyped"),
        ("pyodide.asm.wasm.gz", "truncated"),
        ("pyodide-lock.json", "missing"),
        ("python.zip.gz", "truncated"),
    ],
)
def test_a_file_that_fails_to_load_is_named_with_the_cause(page_folder, tmp_path, name, fault):
    site = shutil.copytree(page_folder, tmp_path / "site")
    link = Link()
    if fault == "missing":
        (site / name).unlink()
    elif fault == "mistyped":
        link.types[name] = "application/octet-stream"
    else:
        content = (site / name).read_bytes()
        (site / name).write_bytes(content[: len(content) // 2])
    with served(site, link) as address, browser(tmp_path / "profile") as page:
        page.resize(1366, 768)
        page.open(address)
        page.until(
            f"{reads(f'Cannot load {name}', 'failure')} && {reads(CAUSES[fault], 'failure')}"
        )
        if name == "python.zip.gz":
            assert page.evaluate(HAS_PICTURE), "the tour does not need Python"
