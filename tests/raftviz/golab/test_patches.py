"""The patches make a Go program depend on nothing but its seed, and each of them is necessary."""

import re

import pytest

from raftviz.golab import overlay
from raftviz.golab.build import build_lab
from tests.raftviz.golab.runs import run
from tests.raftviz.golab.trees import place, write_tree

pytestmark = pytest.mark.thorough

SERVERS = 4
RANDOM = (
    "init",
    "clock",
    "math/rand",
    "math/rand/v2",
    "constant seed",
    "crypto/rand",
    "crypto/rand in init",
    "select",
    "map",
)
LOCKS = "Mutex.Lock", "RWMutex.Lock", "RWMutex.RLock"

FLAWS_WITHOUT = {
    "one processor": {"goroutines run at the same time"},
    "no preemption": {"goroutines run at the same time"},
    "hash key": {"map does not repeat"},
    "new threads": {"map depends on a new thread"},
    "select": {"select is the same on several servers"},
    "panic": {"a panic does not name its line"},
    "math/rand": {"math/rand depends on a print"},
    "math/rand/v2": {"math/rand/v2 depends on a print"},
    "constant seeds": {"constant seed is the same on several servers"},
    "Mutex": {"Mutex.Lock never stalls"},
    "RWMutex": {"RWMutex.Lock never stalls", "RWMutex.RLock never stalls"},
    "senders": {"a send on applyCh does not name its line"},
    "busy loops": {"a busy loop does not name its line"},
}
"""For each patch, what the probe shows if only that patch is left out."""


def flaws(option, monkeypatch):
    """Run the probe, and return all that is wrong with it."""

    def probe(variant="", script="wait 1ms"):
        monkeypatch.setenv("VARIANT", f"probe {variant}")
        return run(option, script, servers=SERVERS)

    monkeypatch.setenv("GOMAXPROCS", "4")  # as on a larger computer
    first = probe(script="preempt 1 100ms\nwait 100ms\npreempt 1 99ms\nwait 100ms\nput x 1 @2")
    again, printing, threaded = probe(), probe("prints"), probe("starts-thread")
    monkeypatch.setenv("VARIANT", "locker spins")
    spinning = run(option, "wait 200ms", servers=2)
    monkeypatch.setenv("VARIANT", "keeper jumps")
    jumping = run(option, "wait 50ms")
    interruptions = {value for result in (first, again) for value in result.values("interrupted")}
    expected = {
        "goroutines run at the same time": interruptions == {"false"},
        "a panic does not name its line": f"panic at {place('refusal')}" in first.transcript,
        "a busy loop does not name its line": place("spin") in spinning.transcript,
        "a send on applyCh does not name its line": place("jump") in jumping.transcript,
    }
    for name in RANDOM:
        usual = first.values(name)
        expected[f"{name} does not repeat"] = usual == again.values(name)
        expected[f"{name} is the same on several servers"] = len(set(usual)) == SERVERS
        expected[f"{name} depends on a print"] = name == "map" or usual == printing.values(name)
        expected[f"{name} depends on a new thread"] = usual == threaded.values(name)
    for name in LOCKS:
        expected[f"{name} never stalls"] = f"before Lock at {place(name)} " in first.transcript
    return {flaw for flaw, is_absent in expected.items() if not is_absent}


@pytest.mark.usefixtures("patient_lab")
def test_with_all_patches_a_program_depends_only_on_its_seed(lab, monkeypatch):
    assert flaws(lab("probe"), monkeypatch) == set()


@pytest.mark.parametrize(
    "statements",
    ["mp.cheaprand = {0}", "mp.cheaprand = uint32({0})\n\tmp.cheaprand64 = {0}"],
    ids=["go1.26", "go1.27"],
)
def test_a_new_thread_draws_no_number_in_either_form_of_the_runtime(statements):
    patch = overlay.PATCHES["new threads"]
    source = f"\t{statements}\n\treturn rand()\n"
    patched = re.sub(patch.pattern, patch.replacement, source.format("rand()"))
    assert patched == source.format("seed[0]")


@pytest.mark.slow
@pytest.mark.usefixtures("patient_lab")
@pytest.mark.parametrize("name", overlay.PATCHES)
def test_each_patch_is_necessary(name, real_go, fake_go, tmp_path, monkeypatch):
    monkeypatch.delitem(overlay.PATCHES, name)
    monkeypatch.setenv("VARIANT", "probe")
    raft = write_tree(tmp_path / "tree")
    fake_go(build_lab(raft, print).binary)
    assert flaws(f"--go-lab={raft}", monkeypatch) >= FLAWS_WITHOUT[name]
