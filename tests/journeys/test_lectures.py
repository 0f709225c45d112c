"""The walkthroughs of §7 and §8 show what their texts cite, on the screen and on a phone."""

import re

import pytest

from raftviz.script.loader import load_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.tui.phone_pictures import PhonePictures
from raftviz.viewer.panel_names import CLUSTER, LOGS
from tests.journeys.audience import audience_of_walkthrough

PROJECTOR = 120, 30
SNAPSHOT_IS_SENT = 6
"""The index of the scene of ``log-compaction`` that ends with the first InstallSnapshot."""
CITATION = re.compile(r"\b(?:[Ee]ntry|entries|index) (\d+)(?: and (\d+))?")
BOX_TITLE = re.compile(r"╭─ ?client")
MARK_ON_AN_EDGE = re.compile(r"^[^▌┃\n]*\+snapshot", re.MULTILINE)
"""A snapshot in flight on a line without the side of a box, which is a line of edges."""
REQUEST_IN_BOX = re.compile(r"│ (?:put |get |cas |x=\d(?!!))")  # "x=1!" is a stale answer


def scenes_of(name):
    """Play each scene, and yield it with the audience."""
    script = load_script(name, {})
    with audience_of_walkthrough(PROJECTOR, name) as audience:
        workers = audience.recorder.explorer.workers
        for scene in parse_walkthrough(script.text, script.lines).scenes:
            audience.press("j")
            audience.wait_until(lambda: not any(each.group == "walkthrough" for each in workers))
            yield scene, audience


def on_a_phone(audience, panel):
    canvas = PhonePictures(audience.recorder.explorer.panels).draw(panel, PROJECTOR[0])
    return "\n".join(canvas.read(y, 0, canvas.width) for y in range(canvas.height))


def check_cited_entries(scene, audience):
    """Fail if a phone lacks the column of an entry that the text cites, and that a log has."""
    logs = [server.log for server in audience.state.view.servers.values()]
    cited = {int(index) for pair in CITATION.findall(scene.caption) for index in pair if index}
    stored = {index for index in cited if any(log.has(index) for log in logs)}
    picture = on_a_phone(audience, LOGS)
    heading, _, _ = picture.partition("\n")
    assert stored <= set(map(int, re.findall(r"\d+", heading))), f"{scene.title}\n{picture}"


def check_whole_text(scene, audience):
    *_, last_word = scene.caption.split()
    assert last_word in audience.picture.text, audience.picture.text


@pytest.mark.thorough
def test_log_compaction_keeps_to_its_subject_and_shows_each_outcome():
    rules = set()
    with_sessions = []
    for scene, audience in scenes_of("log-compaction"):
        check_cited_entries(scene, audience)
        check_whole_text(scene, audience)
        assert not MARK_ON_AN_EDGE.search(audience.picture.text), audience.picture.text
        servers = audience.state.view.servers
        assert list(servers) == [1, 2, 3]
        if any(server.machine.state.sessions for server in servers.values()):
            with_sessions.append(scene.title)
        rules |= {decision.reason.rule for decision in audience.state.shown.decisions.all}
    assert with_sessions == ["What else a snapshot holds"]
    assert rules >= {"discard the log", "keep the suffix", "late snapshot"}


def test_install_snapshot_travels_from_its_sender_to_its_receiver():
    with audience_of_walkthrough(PROJECTOR, "log-compaction") as audience:
        audience.recorder.call(lambda: audience.lesson.go_to_scene(SNAPSHOT_IS_SENT))
        audience.wait_for("InstallSnapshot to S3")
        assert audience.picture.shows("t = term")
        start = audience.now
        audience.press("PgDn")
        audience.wait_for("S3 had no entry 8")
        texts = [
            picture.text.partition("▼ InstallSnapshot to S3") for picture in audience.since(start)
        ]
        lines = [above.count("\n") for above, chip, _ in texts if chip]
        assert lines == sorted(lines)
        assert lines[0] < lines[-1]
        assert not audience.picture.shows("InstallSnapshot to")


@pytest.mark.thorough
def test_clients_has_one_request_in_each_box():
    for scene, audience in scenes_of("clients"):
        check_cited_entries(scene, audience)
        check_whole_text(scene, audience)
        for picture in audience.picture.text, on_a_phone(audience, CLUSTER):
            assert len(REQUEST_IN_BOX.findall(picture)) == len(BOX_TITLE.findall(picture)), picture
        if scene.title == "A read":
            assert audience.picture.shows("waiting…")
            assert audience.picture.shows(r"\[heartbeat ►\]")
