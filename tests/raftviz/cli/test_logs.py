"""``raftviz logs``, and the other places that take logs: the ``:`` line, a scene and a link."""

import json

import pytest
from click.testing import CliRunner

from raftviz.api.options import LabOptions
from raftviz.cli.main import main
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson import LessonError
from raftviz.lesson.parsing.parser import parse
from raftviz.tui.explorer import Explorer
from raftviz.web.address import AddressError, at_step, parse_link
from tests.gallery.stage import settle
from tests.raftviz.tui.harness import promise, text_of

IMPOSSIBLE = "1 2 | 1 3 | 1 4"
OBSTACLE = "no majority could have elected the leader of term 4"


def logs(*words, stdin=None):
    return CliRunner().invoke(main, ["logs", *words], input=stdin)


def prose(result):
    assert result.exit_code == 0, result.output
    return " ".join(result.stdout.split())


@pytest.mark.parametrize(
    ("text", "possible", "can_win", "safe_index"),
    [
        ("1 1 2 | 1 1 | 1 1 3", True, [1, 3], 2),
        ("1 2 4 | 1 2 4 | 1 5 | 3 | -", True, [1, 2, 3], 0),
        ("- | 1 | 1", True, [2, 3], 1),
        (IMPOSSIBLE, False, None, None),
    ],
)
def test_json_has_the_three_answers(text, possible, can_win, safe_index):
    expected = {"possible": possible, "can_win": can_win, "safe_index": safe_index}
    assert json.loads(logs(text, "--json").stdout).items() >= expected.items()


def test_each_answer_has_its_reason():
    text = prose(logs("1 1 2 | 1 1 | 1 1 3"))
    assert "index 1 2 3 S1 [1][1][2] S2 [1][1] S3 [1][1][3]" in text
    assert "S3 wins term 3 with the vote of S2, and appends index 3." in text
    assert "S1 can win, with its own vote and that of S2." in text
    assert "The entries up to index 2 of S3's log. Every server stores index 2" in text
    assert "The entry of term 3 at index 3 can be lost." in text
    assert "Safe is not the same as committed." in text


FIGURE_7 = """\
leader: 1 1 1 4 4 5 5 6 6 6
(a) 1 1 1 4 4 5 5 6 6
(b) 1 1 1 4
(c) 1 1 1 4 4 5 5 6 6 6 6
(d) 1 1 1 4 4 5 5 6 6 6 7 7
(e) 1 1 1 4 4 4 4
(f) 1 1 1 2 2 2 3 3 3 3 3
"""
FROM_INDEX_100 = "index 100 101\nP: 2\nQ: 3 3\nR: -"


@pytest.mark.parametrize(
    ("words", "phrases"),
    [
        (["1 1 | 1 | 1"], ["These 3 servers are the whole cluster. Further servers can change"]),
        (
            ["2 3 3 | 2 4 4 4"],
            [
                "Not with 2 servers",
                "S1 already had term 3 at index 3, and the candidate's log ended in term 2.",
                "Yes with further servers (--servers 3)",
            ],
        ),
        (
            ["1 1 | 1 1", "--servers", "3"],
            ["Not shown: S3.", "S1's log: no entry is certain to be safe; for some unseen logs"],
        ),
        (["1 1 | 1 1; servers 3; term 1"], ["S1's log: safe up to index 2, whatever the unseen"]),
        (["1 | 1 | 1", "--down", "s1 S2"], ["No server, until another restarts."]),
        (["1 1 2"], ["The cluster is assumed to have 3 servers.", "logs? Yes"]),
        (["1 3 2"], ["No, in a cluster of any size"]),
        (["2 5 | 2 4; leader S1"], ["assumed to be 5", "nextIndex is 2 when S1 wins term 5"]),
        (
            [FIGURE_7, "--down", "e"],
            [
                "Its term is assumed to be 8",
                "leader, (c) and (d). A server votes",
                "(e) is down",
                "(d) keeps its entries from index 11 on",
                "(f) deletes its entries from index 4 on",
            ],
        ),
        (
            [FROM_INDEX_100, "--leader", "Q"],
            [
                "index 100 101 P [ 2] Q [ 3][ 3] R empty",
                "The entries before index 100 are not shown.",
                "appends indexes 100 to 101",
                "99 ? 100 (term 3) success 101",
                "Index 99 is not shown.",
            ],
        ),
        (["1 2 | 1 2 | 1; leader S1"], ["What may S1 commit? The entries up to index 2"]),
    ],
)
def test_answers_take_what_the_question_gives(words, phrases):
    text = prose(logs(*words))
    assert [phrase for phrase in phrases if phrase not in text] == []


def test_json_has_the_typed_labels_and_indexes():
    text = "index 10 11 12\nP: 3\nQ: 3 3 4\nR: 3 3 5"
    answer = json.loads(logs(text, "--leader", "R", "--term", "6", "--json").stdout)
    assert (answer["can_win"], answer["can_win_labels"]) == ([2, 3], ["Q", "R"])
    assert (answer["safe_index"], answer["commit_index"]) == (11, 0)
    requests = [tuple(request.values()) for request in answer["repairs"][1]["requests"]]
    assert requests == [(12, 5, [], False, 12), (11, 3, [5], True, 13)]


def test_a_linked_walkthrough_keeps_the_labels():
    guide = parse_link(at_step("", 0, logs="index 100 | P: 2 | Q: 3 3; servers 3")).guide
    caption = guide.scenes[guide.ends.index(guide.opens_at)].caption
    assert "P and Q can win the next election. This assumes an invented log for unseen 1" in caption


def test_clauses_state_what_the_options_do_and_survive_in_a_link():
    text = "1 2 | 1 | 1; servers 5; leader S1; term 3; down S2, S3"
    options = ["--servers", "5", "--leader", "S1", "--term", "3", "--down", "S3,S2"]
    assert prose(logs(text)) == prose(logs("1 2 | 1 | 1; term 9", *options))
    request = parse_link(at_step("", 0, logs=text))
    assert (request.options.servers, request.guide.logs) == (5, text)


def test_reason_for_safety_fits_a_single_server():
    assert "It is on S1. The other logs are less up-to-date" in prose(logs("1 | -"))


def test_impossible_logs_get_their_obstacle_and_no_other_answer():
    text = prose(logs(IMPOSSIBLE))
    assert OBSTACLE in text
    assert "Who can win" not in text


def test_a_search_without_budget_is_undecided(monkeypatch):
    monkeypatch.setattr("raftviz.exam.reachability.BUDGET", 0)
    assert prose(logs(IMPOSSIBLE)).count("Undecided") == 2
    assert json.loads(logs(IMPOSSIBLE, "--json").stdout)["possible"] is None


def test_logs_come_from_arguments_a_file_or_standard_input(tmp_path):
    text, file = "S1: 1, 1\r\nS2: 1\r\nS3: -\r\n", tmp_path / "exam.txt"
    file.write_text(text, encoding="utf-16")
    results = logs(str(file)), logs(stdin=text), logs("-", stdin=text), logs("1 1", "1", "-")
    assert {prose(result) for result in results} == {prose(logs("1 1 | 1 | -"))}


@pytest.mark.parametrize(
    ("words", "status", "message"),
    [
        (["1 x | 1"], 2, "log 1: expected a term"),
        (["1", "1", "2"], 2, "one pair of quotes"),
        (["missing.txt"], 2, "missing.txt: No such file"),
        (["1 | 1", "--json", "--open"], 2, "cannot be combined"),
        (["1 | 1", "--open"], 2, "use: raftviz logs without --open"),
        ([IMPOSSIBLE, "--open"], 1, OBSTACLE),
        ([IMPOSSIBLE, "--open"], 1, "raftviz export FILE --to pdf"),
        (["1 | 2", "--servers", "2", "--open"], 1, "'; servers 3'"),
        (["1 | 1 | 1", "--servers", "2"], 2, "servers: expected a number from 3 to 9; found 2"),
        (["1 | 1; term x"], 2, "term: expected a number from 1 to 99; found x"),
        (["1 | 1; term 1; term 2"], 2, "term is stated twice"),
        (["1 | 1", "--leader", "S3"], 2, "leader: expected the label of one log (S1, S2)"),
        (["1 | 1", "--down", ""], 2, "found nothing"),
    ],
)
def test_unusable_input_is_explained(words, status, message):
    result = logs(*words)
    assert (result.exit_code, result.stdout) == (status, "")
    assert message in result.stderr


def test_piped_logs_cannot_be_opened_and_the_error_says_to_name_the_file(monkeypatch):
    monkeypatch.setattr("raftviz.cli.logs.is_terminal", lambda descriptor: descriptor == 1)
    result = logs("--open", stdin="S1: 1 1\nS2: 1\n")
    assert result.exit_code == 2
    assert "name a file instead: raftviz logs FILE --open" in result.stderr


def lesson_with(step, version=3):
    front = f'+++\nformat = {version}\ntitle = "T"\n+++\n'
    return f'{front}\n## A step\n\n```toml\nid = "a"\n{step}\n```\n\nSome text.\n'


@pytest.mark.thorough
def test_a_scene_starts_from_logs(tmp_path):
    file = tmp_path / "mine.md"
    goal = "leader == 3 && s2.log.map(e, e.term) == [1, 1]"
    step = f"""scene = ["logs 1 1 2 | 1 1 | 1 1 3", "timeout 3"]
        goal = "{goal}"
        task = "Press `.`."
        solution = ["step until leader == 3"]"""
    file.write_text(lesson_with(step))
    result = CliRunner().invoke(
        main, ["lesson", "check", str(file), "--seeds", "0", "--in-process"]
    )
    assert result.exit_code == 0, result.output


@pytest.mark.parametrize(
    ("step", "version", "message"),
    [
        (f'scene = ["logs {IMPOSSIBLE}"]', 3, OBSTACLE),
        ('scene = ["logs 1 | 1"]', 2, "needs lesson format 3"),
        ('scene = ["freeze", "logs 1 | 1"]', 3, "first command"),
        ('scene = ["logs 1 | 1", "kill 3"]', 3, "names server 3"),
        ('leader = 1\nscene = ["logs 1 | 1"]', 3, "no effect with `logs`"),
    ],
)
def test_a_scene_with_unusable_logs_is_refused(step, version, message):
    with pytest.raises(LessonError, match=message):
        parse("mine", lesson_with(step, version), "mine.md")


def test_a_link_opens_the_walkthrough_at_the_logs():
    request = parse_link("?logs=1+1|1|-")
    assert (request.options.servers, request.guide.logs) == (3, "1 1 | 1 | -")
    assert request.guide.opens_at in request.guide.ends
    again = parse_link(at_step("?lesson=elections", 2, logs=request.guide.logs))
    assert (again.guide.logs, again.step) == (request.guide.logs, 2)
    with pytest.raises(AddressError, match=OBSTACLE):
        parse_link(f"?logs={IMPOSSIBLE}")


@pytest.mark.thorough
async def test_the_command_line_opens_logs_in_a_running_explorer():
    lab = await EmbeddedLab().start(LabOptions(servers=2, seed=1, rate=0.0, in_process=True))
    try:
        async with Explorer(promise(lab)).run_test(size=(80, 24)) as pilot:
            await settle(pilot)
            pilot.app.actions.run(f"logs {IMPOSSIBLE}")
            assert OBSTACLE in pilot.app.state.prompt.last_command.answer.text
            for text in ("1 | 1", "1 2 | 1 | -"):  # the second walkthrough replaces the first
                pilot.app.actions.run(f"logs {text}")
                await settle(pilot)
            servers = pilot.app.state.view.servers.values()
            assert [[entry.term for entry in server.log.entries] for server in servers] == [
                [1, 2],
                [1],
                [],
            ]
            assert "With these logs, S1 and S2 can win" in text_of(pilot)
            assert pilot.app.panels.lesson_panel.scenes_bar.is_attached
            pilot.app.actions.run("timeout 2")
            await settle(pilot)
            assert "S2" in pilot.app.state.caption.line.headline
            assert pilot.app.state.caption.line.headline in text_of(pilot)
            assert "has left the script" in text_of(pilot)
    finally:
        await lab.close()


@pytest.mark.parametrize("script", ["logs 1 1 #REF! 2 | 1\n", "logs\n1 1\n#REF! 2\nwait 1ms\n"])
def test_a_script_refuses_an_error_cell_in_its_logs(script):
    result = CliRunner().invoke(main, ["run", "-", "--in-process"], input=script)
    assert result.exit_code == 2
    assert "found the spreadsheet error '#REF!'" in result.stderr
