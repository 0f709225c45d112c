"""What the page runs, without a browser: the same files, and nothing else to import."""

from __future__ import annotations

import asyncio
import shutil
import subprocess
import sys
import sysconfig
from importlib.util import cache_from_source
from pathlib import Path

import raftviz
from raftviz.api.lab import Lab
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lab.launch.batch import run_batch
from raftviz.web.build import gather
from tests.support.deadline import DEADLINE

PLAY = """
import asyncio, gc, json, os, socket, subprocess, sys, threading, time, traceback

gc.disable()  # the run is short, and its imports create many objects and little garbage

# Textual captures what is printed while it runs.
sys.excepthook = lambda *error: traceback.print_exception(*error, file=sys.__stderr__)

def refuse(*_, **__):
    raise AssertionError("a page has no threads, processes or sockets")

threading.Thread.start = subprocess.Popen.__init__ = socket.socket.__init__ = os.fork = refuse

from raftviz.web.start import Page

drawn, said = [], []
page = Page("?seed=7&servers=3&rate=2", 100, 30, drawn.append, said.append, lambda: None)

def until(holds):
    deadline = time.monotonic() + DEADLINE
    while page.explorer is None or not holds(page.explorer.state.view):
        wait = page.turn()
        assert wait >= 0 and time.monotonic() < deadline, said[-5:]
        time.sleep(wait / 1000)

until(lambda view: any("wins term" in sentence for sentence in said))
first = page.explorer.state.view.leader
page.typed("k")
until(lambda view: view.leader not in (None, first) and not view.servers[first].process.alive)
page.typed("?")
until(lambda view: any(sentence.startswith("Help: ") for sentence in said))
page.typed("\\x1b")
until(lambda view: len(page.explorer.screen_stack) == 1)
page.act("quit", "")
while page.turn() >= 0:
    pass

page = Page("?lesson=figure-8&step=2", 100, 30, drawn.append, said.append, lambda: None)
until(lambda view: len(view.servers) == 5)
while "Figure" not in "".join(drawn):
    time.sleep(page.turn() / 1000)
lesson = page.explorer.panels.lesson
until(lambda view: lesson.spoken_lines and lesson.spoken_lines[-1] in said)
from raftviz.lesson import load
assert page.address() == f"?lesson=figure-8&step={load('figure-8').steps[1].id}"
page.typed(":kill 9\\r")
# The second one while the lesson's scene begins.
refusals = "there is no S9", "the scene is still being set"
until(lambda view: any(refusal in sentence for sentence in said for refusal in refusals))

fetch = lambda name: page.fetched(open(RECORDING, "rb").read())
link = f"?replay=run.raftviz&step={END - 9}"
page = Page(link, 160, 48, drawn.append, said.append, lambda: None, fetch=fetch)
until(lambda view: page.explorer.state.past is not None)
assert page.address() == f"?replay=run.raftviz&step={END - 9}"
page.typed("f")
until(lambda view: view.sequence > END and view.clock.rate == 0)
page.typed("k")
until(lambda view: any(not server.process.alive for server in view.servers.values()))
assert "kill" in page.address()

shown = {}
show = lambda changes: shown.update(json.loads(changes))
page = Page("?lesson=election", 55, 28, drawn.append, said.append, lambda: None, show=show)
page.resized(55, 28, True)
until(lambda view: view.servers)
assert shown["list"]["suggestion"] == "?lesson=elections", shown
page.act("run", "kil 1")
until(lambda view: "kil" in said[-1])
page.act("run", "lesson elections")
marks = lambda: [block["mark"] for part in ("premise", "prompt") for block in shown["sheet"][part]]
until(lambda view: shown["sheet"] and any(block["letter"] for block in shown["sheet"]["prompt"]))
page.act("answer", "A")
until(lambda view: "guessed" in marks())
page.act("press", "glossary")
until(lambda view: "search" in shown)
assert shown.pop("search")["groups"][0]["heading"] == "In this step"
page.act("search", "votedfor")
until(lambda view: "search" in shown)
assert shown["search"]["groups"][0]["entries"][0]["title"] == "votedFor"

strangers = {"capnp", "cel", "cryptography", "raftviz.lab.backends.zygote"} & set(sys.modules)
assert not strangers, strangers
assert "leader" in "".join(drawn)
print("all is well", file=sys.__stdout__)
"""


def record(path: Path) -> int:
    """Record a run; return the number of its last event."""

    async def main(lab: Lab) -> int:
        return (await lab.command("wait leader != 0\nput x 1\nwait 50ms")).sequence

    return asyncio.run(
        run_batch(LabOptions(3, seed=1, in_process=True, record=Trusted(path)), main)
    )


def link_bytecode(folder: Path) -> None:
    """Give the gathered modules their originals' bytecode: compiling takes half of the test."""
    roots = Path(raftviz.__file__).parents[1], Path(sysconfig.get_path("purelib"))
    for module in folder.rglob("*.py"):
        for root in roots:
            original = root / module.relative_to(folder)
            if (bytecode := Path(cache_from_source(original))).exists():
                shutil.copystat(original, module)  # bytecode is valid for one modification time
                Path(cache_from_source(module)).parent.mkdir(exist_ok=True)
                Path(cache_from_source(module)).symlink_to(bytecode)
                break


def test_it_elects_a_leader_and_another_when_a_key_kills_that_one(tmp_path: Path) -> None:
    gather(tmp_path)
    link_bytecode(tmp_path)
    end = record(tmp_path / "run.raftviz")
    given = f"RECORDING, END, DEADLINE = {str(tmp_path / 'run.raftviz')!r}, {end}, {DEADLINE}"
    run = subprocess.run(
        [
            sys.executable,
            "-I",
            "-S",
            "-c",
            f"import sys; sys.path.insert(0, {str(tmp_path)!r}); {given}{PLAY}",
        ],
        capture_output=True,
        text=True,
        check=False,
    )
    assert run.stdout == "all is well\n", run.stderr[-2000:]
