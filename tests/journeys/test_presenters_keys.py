"""The keys of a slide show move the tour and named scenes, and a lecturer can improvise."""

import gc
from contextlib import contextmanager
from itertools import product

import pytest
from textual.geometry import Offset

from raftviz.lesson import load
from raftviz.presenter.sheet import SETTING_THE_SCENE
from raftviz.presenter.walkthrough.captions import LEFT_SCRIPT
from raftviz.tui.actions.help import offered_keys
from tests.journeys.audience import FRAME, audience_of_lesson, audience_of_walkthrough
from tests.journeys.test_back_in_lessons import press, settle

SIZE = 80, 24
SCRIPT = """\
#!/usr/bin/env -S raftviz run --servers 3 --rate 0 --seed 1
# A leader in a minority.

# @scene Elected
# S1 leads.
timeout 1
step until settled

# @scene Cut off
# S1 is alone.
isolate 1
advance 10ms

# @scene Another leader
# S2 leads too.
timeout 2
advance 50ms
expect leaders == 2

# @scene Healed
# S1 follows.
heal
step until settled
"""
CAPTIONS = "Press n to start", "S1 leads.", "S1 is alone.", "S2 leads too.", "S1 follows."


@pytest.fixture
def lecture(tmp_path):
    """Return a function that opens a script at a scene. ``sent`` has the lab's later commands."""

    @contextmanager
    def open_at(scene, script=SCRIPT):
        path = tmp_path / "lecture.txt"
        path.write_text(script, encoding="utf-8")
        with audience_of_walkthrough(SIZE, str(path)) as audience:
            press(audience, *["j"] * scene)
            lab = audience.recorder.explorer.actions.lab
            send, audience.sent = lab.command, []

            async def command(text):
                if not text.startswith("#!guidance"):  # it sets only the pace
                    audience.sent.append(text)
                return await send(text)

            audience.lesson.playback.run._sender._send = lab.command = command
            yield audience

    return open_at


def scene_of(audience):
    (scene,) = (scene for scene, text in enumerate(CAPTIONS) if text in audience.picture.text)
    return scene


def replays(audience):
    return sum(text.startswith("begin") for text in audience.sent)


def frames_until(audience, holds):
    """Return the cluster's panel in every frame until a condition holds, on a slow screen."""
    cluster = audience.recorder.explorer.panels.cluster
    drawn = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.tui.explorer.BATCHES_PER_TICK", 1)
        patch.setattr("raftviz.tui.explorer.BATCH_SIZE", 40)
        for _ in audience.recorder.frames(lambda: None, holds):
            audience.recorder.call(cluster.repaint)
            canvas = cluster.picture
            drawn.append("".join(canvas.read(y, 0, canvas.width) for y in range(canvas.height)))
    return drawn


def test_the_keys_of_a_slide_show_move_through_named_scenes(lecture):
    with lecture(0) as audience:
        scenes = []
        for key in ("Space", "Enter", "Right", "Left", "Left", "Space", "Right", "Right", "Left"):
            press(audience, key)
            scenes.append(scene_of(audience))
        assert scenes == [1, 2, 3, 2, 1, 2, 3, 4, 3]
        assert replays(audience) == 0


def test_space_resumes_time_once_the_script_is_over(lecture):
    with lecture(4) as audience:
        press(audience, "Space")
        assert not audience.state.frozen


def test_space_resumes_time_once_the_script_is_left_and_the_help_says_so(lecture):
    with lecture(1) as audience:
        panels = audience.recorder.explorer.panels

        def helps():
            return {key.shown: key.help for key in offered_keys(panels)}

        assert helps()["n"].endswith("Space, Enter, Right")
        assert helps().keys().isdisjoint({"Space", "Enter", "Right", "Left"})
        press(audience, "k")
        assert "Space" not in helps()["n"]
        assert "freeze" in helps()["Space"]
        press(audience, "Space")
        assert not audience.state.frozen


def test_enter_applies_the_preview_of_a_partition(lecture):
    with lecture(1) as audience:
        press(audience, "%", "Enter")
        assert audience.sent[0].startswith("partition")


def test_back_shows_the_same_picture_at_once_and_next_animates_the_scene_again(lecture):
    with lecture(1) as audience:
        press(audience, "n")
        audience.pause(1)
        before = audience.picture.text
        press(audience, "n")
        audience.sent.clear()
        audience.recorder.call(audience.lesson.back)
        audience.look_after(0)
        assert (audience.picture.text, audience.sent) == (before, [])
        audience.press("n")
        assert audience.picture.shows("Another leader …")
        assert audience.state.past.is_replayed
        audience.press("n")
        assert (scene_of(audience), audience.state.past, audience.sent) == (3, None, [])


def test_a_command_acts_on_the_revisited_scene_after_a_replay_that_is_not_drawn(lecture):
    with lecture(4) as audience:
        press(audience, "N", "N", "3")
        state, actions = audience.state, audience.recorder.explorer.actions
        time = state.view.time
        audience.recorder.call(lambda: (actions.press("kill"), actions.run("pause 2")))
        *during_replay, _ = frames_until(audience, lambda: state.past is None)
        assert len(set(during_replay)) == 1
        audience.wait_for(LEFT_SCRIPT)
        assert audience.sent[1:] == ["kill 3", "pause 2"]
        assert (state.view.time, state.view.leader, state.selected) == (time, 1, 3)
        press(audience, "s")
        assert scene_of(audience) == 2
        press(audience, "n", "n")
        assert scene_of(audience) == 4


def test_a_revisited_scene_is_rebuilt_without_a_replay_but_a_key_of_time_awaits_one(lecture):
    with lecture(4) as audience:
        press(audience, "N", "N", "s")
        assert (scene_of(audience), audience.sent) == (2, [])
        audience.recorder.call(lambda: audience.recorder.explorer.actions.press("faster"))
        audience.look_after(0)
        assert audience.state.revisits_scene
        assert audience.picture.shows(": rate")


def test_an_intact_scene_is_rebuilt_without_a_replay_also_from_its_past(lecture):
    with lecture(2) as audience:
        sent = list(audience.sent)
        press(audience, ",", "s")
        assert (scene_of(audience), audience.sent) == (2, sent)
        assert not audience.state.is_rewound


def test_a_seek_that_the_next_key_cancels_at_once_is_no_error(lecture):
    with lecture(2) as audience:
        press(audience, ":heal", "n", "n")
        actions = audience.recorder.explorer.actions
        audience.recorder.call(lambda: (actions.press("back"), actions.press("back")))
        settle(audience)
        gc.collect()  # warns of a coroutine that was never awaited
        assert audience.state.is_rewound


def test_a_revisited_scene_has_only_the_messages_of_its_moment(lecture):
    with lecture(0) as audience:
        state = audience.state
        press(audience, "n", "j", "N")
        assert (scene_of(audience), state.shown.traffic.ended) == (1, [])
        audience.recorder.call(lambda: audience.recorder.explorer.actions.run("pause 2"))
        audience.wait_for(LEFT_SCRIPT)
        assert state.shown.traffic.ended == []


def test_save_at_a_revisited_scene_ends_with_that_scene(lecture, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with lecture(3) as audience:
        press(audience, "N", ":save demo.txt")
        audience.wait_for("raftviz export demo.txt")
        assert scene_of(audience) == 2
    saved = (tmp_path / "demo.txt").read_text(encoding="utf-8")
    assert saved.splitlines()[-2:] == ["isolate 1", "advance 10ms"]


def test_a_click_on_the_timeline_takes_the_revisited_scenes_caption_away(lecture):
    with lecture(4) as audience:
        press(audience, "N", ":layout everything")
        timeline = audience.recorder.explorer.query_one("#timeline")
        assert timeline.display
        audience.recorder.call(lambda: timeline.clicked(Offset(0, 0)))
        audience.wait_until(lambda: audience.state.view.time == 0)
        assert not audience.picture.shows(CAPTIONS[3])
        assert audience.state.is_rewound


def test_later_scenes_are_named_only_in_their_list_which_leads_to_any(lecture):
    with lecture(1) as audience:
        assert audience.picture.shows("J scenes")
        assert not audience.picture.shows("Cut off|Another leader|Healed")
        audience.press("J")
        audience.wait_for("2  Cut off", "3  Another leader", "4  Healed")
        press(audience, "3", "Enter")
        assert scene_of(audience) == 3
        press(audience, "J", "Up", "Up", "Enter")
        assert scene_of(audience) == 1


@pytest.mark.thorough
def test_a_scene_without_title_and_caption_is_listed_by_its_commands(lecture):
    with lecture(0, "#!raftviz run --rate 0\ntimeout 1\nadvance 1s\n") as audience:
        audience.press("J")
        audience.wait_for("1  timeout 1; advance 1s")


def test_back_to_a_scene_that_was_never_shown_draws_no_other(lecture):
    with lecture(0) as audience:
        audience.recorder.call(lambda: audience.lesson.go_to_scene(3))
        settle(audience)
        audience.recorder.call(audience.lesson.back)
        *during_replay, _ = frames_until(audience, lambda: audience.lesson.playback.is_at_rest)
        assert {frame.strip() for frame in during_replay} == {""}
        settle(audience)
        assert scene_of(audience) == 3


def test_a_replay_in_slow_motion_does_not_replace_a_later_scenes_picture(lecture):
    with lecture(2) as audience:
        audience.recorder.call(lambda: audience.recorder.explorer.actions.press("replay"))
        assert audience.state.is_rewound
        audience.recorder.call(lambda: audience.lesson.go_to_scene(0))
        picture = audience.state.past
        workers = audience.recorder.explorer.workers
        audience.wait_until(lambda: all(worker.group != "travel" for worker in workers))
        assert (scene_of(audience), audience.state.past) == (1, picture)


def test_a_skip_goes_on_with_the_same_cluster(lecture):
    with lecture(2) as audience:
        audience.press("n")
        assert audience.picture.shows("n skip")
        audience.press("n")
        assert (scene_of(audience), replays(audience)) == (3, 0)


def test_presses_during_a_skip_neither_start_it_over_nor_pass_its_scene(lecture):
    with lecture(2) as audience:
        audience.recorder.call(lambda: [audience.lesson.next() for _ in range(5)])
        settle(audience)
        assert (scene_of(audience), len(audience.sent)) == (3, 1)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("scene", "command"),
    [(2, ":heal"), (0, ":isolate 2"), (2, ":cut 2 3"), (2, ":advance 1ms"), (2, ":get x")],
)
def test_a_command_that_affects_the_cluster_leaves_the_script(lecture, scene, command):
    with lecture(scene) as audience:
        press(audience, command)
        assert audience.picture.shows(LEFT_SCRIPT)
        press(audience, "s")
        assert scene_of(audience) == scene
        press(audience, *["j"] * (3 - scene))
        assert scene_of(audience) == 3


@pytest.mark.thorough_variants
@pytest.mark.parametrize("keys", [[":restart 2"], [":status", "Esc"], ["h", "Ctrl-U"]])
def test_a_refusal_a_listing_or_an_undone_command_does_not_leave_it(lecture, keys):
    with lecture(2) as audience:
        press(audience, *keys)
        audience.wait_for(CAPTIONS[2])
        press(audience, "Space")
        assert scene_of(audience) == 3


def stop_after(audience, key):
    audience.skip_to_stop(key)
    settle(audience)
    return audience.state.view.time, audience.lesson.caption.text


def test_a_remote_plays_an_experiment_stop_by_stop_and_back_to_its_scene(lecture):
    with lecture(1) as audience:
        press(audience, ":put x 1")
        first = audience.state.view.time, audience.lesson.caption.text
        second, third = stop_after(audience, "PgDn"), stop_after(audience, "PgDn")
        assert "store x=1" in second[1]
        assert "S1 commits index 2" in third[1]
        assert stop_after(audience, "PgUp") == second
        assert audience.picture.shows("s return to scene")
        assert stop_after(audience, "PgDn") == third
        assert [stop_after(audience, "PgUp") for _ in range(2)] == [second, first]
        assert replays(audience) == 0
        stop_after(audience, "PgUp")
        assert (scene_of(audience), audience.state.past) == (1, None)
        press(audience, "PgDn")
        assert scene_of(audience) == 2


@pytest.mark.thorough_variants
@pytest.mark.parametrize("keys", [["n"], ["n", "n", "N"]], ids=["playing", "past"])
def test_one_key_returns_from_an_experiment_at_once(lecture, keys):
    with lecture(2) as audience:
        press(audience, ":heal")
        audience.press(*keys)
        press(audience, "s")
        audience.pause(1)
        assert (scene_of(audience), audience.state.prompt.notice) == (2, "")
        assert (audience.state.frozen, audience.state.past) == (True, None)


def test_the_key_that_returns_to_a_scene_starts_over_only_at_the_end(lecture):
    with lecture(2) as audience:
        press(audience, ":kill 3", "s", "s")
        assert scene_of(audience) == 2
        press(audience, "j", "j", ":kill 3", "s")
        assert scene_of(audience) == 4
        assert audience.picture.shows("s start over")
        press(audience, "s")
        assert scene_of(audience) == 0


@pytest.mark.thorough
def test_back_finds_the_scene_after_an_undo_in_the_experiment(lecture):
    with lecture(2) as audience:
        press(audience, ":kill 3", ":kill 2", "Ctrl-U")
        audience.wait_for("undid kill 2")
        stop_after(audience, "N")
        assert scene_of(audience) == 2


@pytest.mark.thorough
def test_an_undo_of_nothing_begins_no_experiment(lecture):
    with lecture(0) as audience:
        press(audience, "Ctrl-U")
        audience.pause(1)
        assert audience.state.lesson.experiment_start is None


def test_only_the_presenters_change_of_members_is_answered_in_the_status_line(lecture):
    script = SCRIPT.replace("isolate 1\nadvance 10ms", "add 4 as learner\nadvance 100ms")
    with lecture(1, script.replace("--seed 1", "--seed 1 --simulation 2")) as audience:
        press(audience, "n")
        audience.wait_for(CAPTIONS[2])
        assert not audience.picture.shows("add 4")
        press(audience, ":add 5 as learner", ":advance 100ms")
        audience.wait_for("add 5 as learner +→ S5 is a learner")


def is_covered(audience):
    return audience.state.prompt.typing or len(audience.recorder.explorer.screen_stack) > 1


def test_a_remote_dismisses_an_error_or_an_answer_before_it_moves_on(lecture):
    with lecture(2) as audience:
        for key, command in product(("PgDn", "PgUp"), (":crash S1", ":status")):
            press(audience, command)
            assert is_covered(audience)
            press(audience, key)
            assert not is_covered(audience)
            assert scene_of(audience) == 2


@pytest.mark.thorough
def test_a_remote_dismisses_an_error_in_a_lesson():
    with audience_of_lesson(SIZE, load("elections")) as audience:
        audience.press(":crash S1")
        assert is_covered(audience)
        audience.press("PgDn")
        assert not is_covered(audience)


def test_an_experiment_does_not_answer_the_scripts_change_of_members():
    with audience_of_walkthrough((120, 30), "joint-consensus") as audience:
        press(audience, *["j"] * 7, ":kill S1")
        stop_after(audience, "PgDn")
        assert audience.state.prompt.last_command.text == "kill S1"


def test_back_skips_the_idle_stops_of_an_experiment(lecture):
    with lecture(1) as audience:
        press(audience, ":put x 1")
        stops = [stop_after(audience, "PgDn")]
        while not audience.state.prompt.notice:
            stops.append(stop_after(audience, "PgDn"))
        for _ in range(2):
            stop_after(audience, "PgDn")
        assert stop_after(audience, "PgUp") == stops[-2]
        stop_after(audience, "PgDn")
        assert audience.state.past is None
        stop_after(audience, "PgDn")
        assert audience.picture.shows("at rest; Page Up steps back")
        assert audience.picture.shows("N step back to scene")


def test_an_experiment_has_no_old_news_and_its_past_offers_only_the_lecturers_keys():
    with audience_of_walkthrough((120, 30), "clients") as audience:
        press(audience, *"jjjj", ":get x")
        audience.wait_for(LEFT_SCRIPT)
        assert "S2 commits index 4" not in audience.lesson.caption.text
        for key in ("PgDn", "PgDn", "PgUp"):
            stop_after(audience, key)
        assert audience.state.is_rewound
        assert not audience.picture.shows("B recorded|fork here|Esc")


def test_an_experiment_does_not_begin_with_the_news_of_a_message_that_it_drops():
    with audience_of_walkthrough((120, 30), "log-compaction") as audience:
        press(audience, *["j"] * 7, ":drop 1 -> 3")
        audience.wait_for(LEFT_SCRIPT)
        assert "S1 sends S3 a snapshot" not in audience.lesson.caption.text


@pytest.mark.parametrize("keys", ["jj", "jjjN"], ids=["present", "revisited"])
def test_next_does_not_overtake_a_command(lecture, keys):
    with lecture(0) as audience:
        press(audience, *keys)
        state, actions = audience.state, audience.recorder.explorer.actions
        time = state.view.time
        audience.recorder.call(lambda: (actions.press("heal"), actions.press("next")))
        audience.wait_for(LEFT_SCRIPT)
        audience.wait_until(lambda: state.frozen and state.view.time > time)
        assert (audience.lesson.scene_index, state.live.fault_count) == (1, 0)
        press(audience, "j")
        assert scene_of(audience) == 3


def test_a_command_ends_the_playback_of_a_scene(lecture):
    with lecture(2) as audience:
        audience.press("n", "h")
        settle(audience)
        assert audience.picture.shows(LEFT_SCRIPT)
        assert audience.sent == ["timeout 2", "heal all"]
        press(audience, "s", "n")
        assert scene_of(audience) == 3


def test_a_plain_script_that_fails_after_a_command_has_left_the_script(lecture):
    script = SCRIPT.replace("@scene", "")
    with lecture(2, script) as audience:
        press(audience, ":kill 3", "n", "n")
        assert audience.picture.shows(LEFT_SCRIPT)
        assert not audience.picture.shows("did not follow")
        assert audience.picture.shows("Space lets time run, n returns to the scene")
        press(audience, "n")
        assert audience.picture.shows(CAPTIONS[3])


def test_the_keys_of_a_slide_show_move_through_the_tour():
    with audience_of_lesson(SIZE, load("tour")) as audience:
        steps = []
        for key in ("Space", "Enter", "Right", "Left"):
            audience.press(key)
            audience.wait_until(lambda: not audience.state.lesson.is_setting_up)
            steps.append(audience.run.index)
        assert (steps, audience.state.frozen) == ([1, 2, 3, 2], True)
        audience.press("k", "Space")
        assert (audience.run.index, audience.state.frozen) == (2, False)


@contextmanager
def unfinished_replay():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.tui.explorer.BATCH_SIZE", 0)
        yield


def test_back_in_the_tour_shows_the_step_before_its_replay_has_ended():
    with audience_of_lesson(SIZE, load("tour")) as audience:
        audience.press("n", "n")
        audience.look_after(FRAME)
        opening = audience.picture.text
        audience.press("n")
        with unfinished_replay():
            audience.press("Left")
            assert audience.picture.text == opening
            audience.press("Right")
            assert audience.run.index == 3
        audience.wait_for("The leader +■ ended")
        assert audience.state.past is None


def test_a_step_of_the_tour_that_needs_a_replay_is_announced():
    with audience_of_lesson(SIZE, load("tour")) as audience:
        audience.press(":kill 3")
        with unfinished_replay():
            audience.press("n")
            assert audience.picture.shows(SETTING_THE_SCENE)
        audience.wait_for("Consensus +► playing")
        assert not audience.picture.shows(SETTING_THE_SCENE)


def test_quick_presses_pass_no_step_of_the_tour_unseen():
    with audience_of_lesson(SIZE, load("tour")) as audience:
        audience.look_after(FRAME)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr("raftviz.tui.teaching.lesson.LessonPanel.changes", lambda panel: [])
            audience.press(*["n"] * 4)
        assert audience.run.index == 1
