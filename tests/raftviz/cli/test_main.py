from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from types import ModuleType

import pytest
from click.testing import CliRunner, Result

from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.cli.usage import subcommand
from raftviz.commands.language import TABLE
from raftviz.lesson import outlines
from raftviz.lesson.curriculum.core_path import PARTS
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.viewer.preferences.document import Preferences


def raftviz(*arguments: str, given: str | None = None) -> Result:
    return CliRunner().invoke(main, arguments, input=given, prog_name="raftviz")


class Screen(ModuleType):
    """Stands for ``raftviz.tui.app``: remembers what it was asked to show."""

    def __init__(self) -> None:
        super().__init__("raftviz.tui.app")
        self.shown: list[tuple[LabOptions, str | None]] = []
        self.attached: list[tuple[Path, bool]] = []

    def run(
        self,
        options: LabOptions,
        lesson: str | None,
        start: object,
        *,
        in_class: bool,
        first: str,
        overrides,
    ) -> int:
        self.shown.append((options, lesson))
        self.in_class, self.first, self.overrides = in_class, first, overrides
        return 7

    def show(self, lab, *, overrides) -> int:
        self.overrides = overrides
        self.attached.append(lab)
        return 7


@pytest.fixture
def screen(monkeypatch: pytest.MonkeyPatch) -> Screen:
    """A terminal that can show the explorer."""
    import raftviz.tui

    found = Screen()
    monkeypatch.setitem(sys.modules, "raftviz.tui.app", found)
    monkeypatch.setattr(raftviz.tui, "app", found, raising=False)
    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    return found


def test_without_a_command_the_explorer_opens(screen: Screen) -> None:
    assert raftviz().exit_code == 7
    free_play = LabOptions(rate=0.1, auto_rate=True, delay_spread=0.003)
    assert screen.shown == [(free_play, None)], "slow enough to see each vote"


@pytest.mark.parametrize("command", [[], ["share"], ["lesson", "elections"], ["play", "figure-8"]])
def test_the_appearance_can_be_chosen_before_or_after_a_subcommand(screen, command):
    flags = ("--theme", "dark", "--ascii", *command, "--theme", "light", "--layout", "logs")
    assert raftviz(*flags).exit_code == 7
    assert screen.overrides == Preferences("light", "logs", ascii=True)
    raftviz(*command)
    assert screen.overrides == Preferences()


def test_a_killed_labs_files_are_removed_when_the_explorer_ends(
    screen: Screen, monkeypatch: pytest.MonkeyPatch
) -> None:
    shown: list[int] = []
    found = "raftviz.lab.backends.run_directory.remove_stale"
    monkeypatch.setattr(found, lambda: shown.append(len(screen.shown)))
    raftviz()
    assert shown == [1]


def test_options_are_in_the_words_of_the_command_language(screen: Screen) -> None:
    what = ["--servers", "3", "--seed", "7", "--delay", "25ms", "--heartbeat", "100ms"]
    raftviz(*what, "--rate", "1/20", "--election-timeout", "300ms..0.6s")
    assert screen.shown == [
        (
            LabOptions(
                servers=3,
                rate=0.05,
                delay=0.025,
                seed=7,
                heartbeat=0.1,
                election_timeout=(0.3, 0.6),
            ),
            None,
        )
    ]


def test_a_lesson_opens_beside_the_cluster(screen: Screen) -> None:
    assert raftviz("--seed", "7", "lesson", "elections", "--delay", "0s").exit_code == 7
    ((options, lesson),) = screen.shown
    assert options == LabOptions(seed=7, delay=0.0, rate=0.1, auto_rate=True)
    assert (lesson.name, lesson.seed) == ("elections", 7)


def test_the_lab_of_a_quiz_has_the_rate_of_free_play(screen: Screen) -> None:
    raftviz("quiz")
    assert [options.stated_rate for options, _ in screen.shown] == ["auto"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("rate", [1.0, 0.5])
@pytest.mark.parametrize("command", [["play", "figure-8"], ["play", "full-disk"], ["share"]])
def test_a_rate_that_is_given_counts(screen: Screen, command: list[str], rate: float) -> None:
    raftviz(*command, "--rate", str(rate))
    raftviz("--rate", str(rate), *command)
    assert [options.rate for options, _ in screen.shown] == [rate, rate]


def test_a_rate_that_is_given_overrides_a_lessons(screen: Screen) -> None:
    raftviz("lesson", "elections", "--rate", "1")
    raftviz("lesson", "elections")
    assert [lesson.rate for _, lesson in screen.shown] == [1.0, 0.1]


def test_a_walkthrough_in_real_time_is_not_slowed_down(screen: Screen) -> None:
    raftviz("play", "-", "--real-time", "--program", "1=./server", given="kill 1")
    raftviz("play", "-", given="kill 1")
    assert [options.rate for options, _ in screen.shown] == [1.0, 0.1]


def test_a_script_is_not_overwritten_by_its_recording(tmp_path: Path) -> None:
    (script := tmp_path / "demo.txt").write_text("kill 1\n")
    found = raftviz("run", str(script), "--in-process", "--record", str(script))
    assert (found.exit_code, script.read_text()) == (2, "kill 1\n")
    assert "would overwrite an input" in found.stderr


@pytest.mark.parametrize(
    ("given", "first"),
    [
        (["share"], "share"),
        (["share", "192.168.1.20"], "share 192.168.1.20"),
        (["share", "--page", "."], "share page ."),
        (["lesson", "elections", "--share", "192.168.1.20"], "share 192.168.1.20"),
        (["lesson", "elections"], ""),
        (["play", "clients", "--share", "192.168.1.20"], "share 192.168.1.20"),
        (["play", "clients", "--share", "127.0.0.1", "--page", "."], "share 127.0.0.1 page ."),
        (["play", "clients"], ""),
    ],
)
def test_a_room_sees_the_explorer_if_it_is_asked_to(
    screen: Screen, given: list[str], first: str
) -> None:
    assert raftviz(*given).exit_code == 7
    assert screen.first == (Trusted(first) if first else None)
    assert "the name of a lesson" in raftviz("lesson", "--share", "elections").output
    assert "the name of a script" in raftviz("play", "--share", "clients").output


@pytest.mark.thorough_variants
@pytest.mark.parametrize("command", ["lesson", "lessons"])
def test_lessons_are_listed_in_their_order(command: str, monkeypatch: pytest.MonkeyPatch) -> None:
    begun = LessonProgress(done=frozenset({"heartbeats", "leader-crashes"}))
    known = {"elections": begun}
    monkeypatch.setattr(ProgressStore, "load", lambda _, name: known.get(name, LessonProgress()))
    listed = raftviz(command)
    assert listed.exit_code == 0
    path, electives = (part.splitlines() for part in listed.output.split("Electives\n"))
    assert path.pop(0) == "Core path, about 90 minutes"
    assert [row.split()[1] for row in path] == list(PARTS)
    assert [" 2/11 " in row for row in path[:3]] == [False, True, False]
    others = [outline.name for outline in outlines() if outline.name not in PARTS]
    assert [row.split()[1] for row in electives] == others


@pytest.mark.parametrize(
    ("option", "complaint"),
    [
        (["--rate", "1/0"], "expected a rate"),
        (["--delay", "20"], "expected a duration with its unit"),
        (["--election-timeout", "1..2"], "expected a range of durations"),
        (["--election-timeout", "2s..1s"], "do not fit"),
        (["--election-timeout", "150ms.."], "expected a range of durations"),
        (["--heartbeat", "0.5ms"], "heartbeats must be 1 ms apart or more, not 0.5 ms"),
        (["--heartbeat", "1s"], "do not fit"),
        (["--servers", "0"], "expected a whole number from 1 to 101, found '0'"),
        (["--servers", "x"], "expected a whole number from 1 to 101, found 'x'"),
        (["--program", "./server"], "expected 3=COMMAND or all=COMMAND, found './server'"),
        (["--program", "0=./server"], "expected 3=COMMAND or all=COMMAND"),
        (["--program", "3= "], "expected 3=COMMAND or all=COMMAND"),
        (["--program", "3='x"], "No closing quotation"),
        (["--program", "3=x", "--in-process"], "cannot be combined with --in-process"),
        (["--program", "3=x", "--real-time", "--rate", "1/2"], "requires a rate of 1, not 1/2"),
        (["--real-time"], "--real-time requires --program"),
        (["--program", "3=x", "--real-time", "lesson", "elections"], "must be able to freeze time"),
        (["--delay", "\x1b[2J"], r"\\x1b[2J"),
        (["--nonsense"], "No such option"),
        (["nonsense"], "No such command"),
        (["tour"], "Did you mean 'raftviz lesson tour'?"),
        (["figure-8", "--class"], "Did you mean 'raftviz lesson figure-8'?"),
    ],
)
def test_a_wrong_option_is_named(screen: Screen, option: list[str], complaint: str) -> None:
    found = raftviz(*option)
    assert found.exit_code == 2
    assert complaint in found.stderr
    assert "\x1b" not in found.stderr
    assert screen.shown == []


@pytest.mark.parametrize("arguments", [[], ["lesson", "elections"]])
def test_without_a_terminal_an_alternative_is_suggested(arguments: list[str]) -> None:
    found = raftviz(*arguments)
    assert found.exit_code == 2
    assert "raftviz run FILE" in found.stderr


def test_a_dumb_terminal_is_none(monkeypatch: pytest.MonkeyPatch) -> None:
    from raftviz.cli.console import has_terminal

    monkeypatch.setattr("os.isatty", lambda descriptor: True)
    monkeypatch.setenv("TERM", "xterm-256color")
    assert has_terminal()
    monkeypatch.setenv("TERM", "dumb")
    assert not has_terminal()


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"TERM": "xterm-color", "JPY_PARENT_PID": "7"}, False),
        ({"TERM": "xterm-256color", "JPY_PARENT_PID": "7"}, True),
        ({"TERM": "xterm-color"}, True),
    ],
)
def test_a_notebooks_cell_is_no_terminal(variables, expected, monkeypatch):
    from raftviz.cli.console import has_terminal

    monkeypatch.setattr("os.isatty", lambda descriptor: True)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert has_terminal() is expected


def test_the_language_is_listed_and_explained() -> None:
    listed = raftviz("commands").output
    assert all(spec.syntax in listed for spec in TABLE)
    assert "partition 1 2 | 3 4 5" in raftviz("commands", "partition").output
    assert "timeout 3" in raftviz("commands", "Time", "Out").output
    assert "voted_for" in raftviz("commands", "conditions").output


def test_a_command_that_there_is_not_is_wrong_usage() -> None:
    found = raftviz("commands", "partiton")
    assert found.exit_code == 2
    assert found.stdout == ""
    assert "did you mean partition?" in found.stderr


@pytest.mark.parametrize(
    "arguments",
    [
        ["--servers", "x" * 5000],
        ["--" + "x" * 5000],
        ["x" * 5000],
        ["run", "a", "x" * 5000],
        ["run", "x" * 5000],
    ],
)
def test_long_arguments_are_truncated_in_errors(arguments: list[str]) -> None:
    found = raftviz(*arguments)
    assert found.exit_code == 2
    assert "xxx…" in found.stderr
    assert len(found.stderr) < 500


@pytest.mark.parametrize("option", ["-h", "--help"])
@pytest.mark.parametrize("command", [[], *([name] for name in main.commands)], ids=str)
def test_help(command: list[str], option: str) -> None:
    found = raftviz(*command, option)
    assert found.exit_code == 0
    assert found.output.startswith("Usage: raftviz")
    lines = found.output.splitlines()
    assert max(map(len, lines)) <= 80
    assert [line for line in lines if re.search(r"\w-$", line)] == [], "a name is split"


def test_a_subcommand_has_both_help_options_without_its_group() -> None:
    @subcommand("Do nothing.")
    def idle() -> None:
        pass

    assert "-h, --help" in CliRunner().invoke(idle, ["--help"]).output


def test_the_help_has_one_whole_line_for_each_subcommand() -> None:
    rows = [row.split(maxsplit=1) for row in raftviz("--help").output.splitlines()]
    for name, command in main.commands.items():
        assert [name, command.short_help] in rows


def test_the_examples_in_the_help_use_options_that_exist() -> None:
    epilogs = (command.epilog or "" for command in (main, *main.commands.values()))
    for words in (line.partition("#")[0].split() for text in epilogs for line in text.splitlines()):
        if words[0] == "raftviz":
            command = main.commands.get("".join(words[1:2]), main)
            known = {"--help", *(flag for param in command.params for flag in param.opts)}
            assert {word for word in words if word.startswith("--")} <= known


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("command", "choices"),
    [("kit", "python, go"), ("completion", "bash, zsh, fish"), ("export figure-8", "json, shiviz")],
)
def test_a_missing_choice_lists_the_choices_on_one_line(command: str, choices: str) -> None:
    result = raftviz(*command.split())
    assert result.exit_code == 2
    assert f"Choose from: {choices}" in result.stderr


@pytest.mark.thorough
def test_the_explorer_does_not_import_what_slides_need() -> None:
    code = "import sys, raftviz.cli.main, raftviz.tui.explorer; print(*sys.modules)"
    imported = subprocess.check_output([sys.executable, "-c", code], encoding="utf-8").split()
    assert {"PIL", "resvg_py", "typst"}.isdisjoint(imported)


@pytest.mark.thorough
def test_start_up_imports_no_slow_module() -> None:
    slow = ("textual", "raftviz.lab", "raftviz.lesson", "raftviz.commands.language", "raft.testing")
    code = f"import sys, raftviz.cli.main; sys.exit(str(set({slow}) & set(sys.modules) or '') or 0)"
    subprocess.run([sys.executable, "-c", code], check=True)


@pytest.mark.parametrize(
    ("arguments", "head", "blamed"),
    [
        (["run", "-"], "--simulation 99", "this script was"),
        (["run", "-", "--simulation", "99"], "", "according to --simulation"),
        (["--simulation", "99", "run", "-"], "--seed 7", "according to --simulation"),
    ],
)
def test_a_simulation_warning_names_the_source_of_the_version(arguments, head, blamed) -> None:
    script = f"#!raftviz run --in-process --servers 1 {head}\nwait 1ms"
    assert raftviz(*arguments, given=script).stderr.startswith(blamed)


def test_version() -> None:
    assert raftviz("--version").output.startswith("raftviz")


def test_an_unusable_script_starts_nothing(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    async def run_batch(options: LabOptions, *rest: object) -> None:
        pytest.fail("something was started")

    monkeypatch.setattr("raftviz.lab.launch.batch.run_batch", run_batch)
    file = tmp_path / "demo.raft"
    file.write_text("kill 1\nkil 2\nexpect lead == 1\n")
    found = raftviz("run", str(file))
    assert found.exit_code == 2
    assert f'{file}:2:1: expected a command, found "kil"' in found.stderr
    assert "try: kill 2" in found.stderr
    assert f"{file}:3:8: there is no lead: did you mean leader?" in found.stderr
    found = raftviz("--servers", "3", "run", "-", given="kill 4")
    assert found.exit_code == 2
    assert "standard input:1:6: there is no S4 in a cluster of 3" in found.stderr


@pytest.mark.thorough
def test_a_lab_that_does_not_start_says_why(monkeypatch: pytest.MonkeyPatch) -> None:
    async def run_batch(options: LabOptions, *rest: object) -> None:
        raise LabError("no \x1bspace left")

    monkeypatch.setattr("raftviz.lab.launch.batch.run_batch", run_batch)
    found = raftviz("run", "-", given="kill 1")
    assert found.exit_code == 1
    assert found.stderr == "no \\x1bspace left\n"


def test_a_closed_standard_input_is_an_empty_script(monkeypatch: pytest.MonkeyPatch) -> None:
    from raftviz.script.loader import _read

    monkeypatch.setattr("sys.stdin", None)
    assert _read("-") == b""


def test_a_script_that_cannot_be_read(tmp_path: Path) -> None:
    for path, complaint in ((tmp_path / "none", "No such file"), (tmp_path, "Is a directory")):
        found = raftviz("run", str(path))
        assert found.exit_code == 2
        assert complaint in found.stderr


HEAD = "#!/usr/bin/env -S raftviz run --servers 3 --seed 7 --pre-vote --one-entry\nkill 1"


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("arguments", "options"),
    [
        (["run", "-"], LabOptions(servers=3, seed=7, simulation=1, pre_vote=True, one_entry=True)),
        (
            ["--servers", "4", "run", "-", "--seed", "9"],
            LabOptions(servers=4, seed=9, simulation=1, pre_vote=True, one_entry=True),
        ),
    ],
)
def test_the_command_line_overrides_the_options_of_a_script(
    arguments: list[str], options: LabOptions, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = []

    async def run_batch(given: LabOptions, *rest: object) -> None:
        asked.append(given)
        raise LabError("seen enough")

    monkeypatch.setattr("raftviz.lab.launch.batch.run_batch", run_batch)
    for head in (HEAD, "\ufeff" + HEAD):  # some editors write a byte-order mark first
        raftviz(*arguments, given=head)
        assert asked.pop() == options


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("--servers x", "expected a whole number from 1 to 101, found 'x'"),
        ("--colour", "No such option"),
        ("--json", "only the settings of a lab"),
        ("--program 3=./server", "no file starts other programs"),
        ("other.txt", "only the settings of a lab"),
        ("--seed '1", "No closing quotation"),
        ("--help", "No such option"),
    ],
)
def test_an_invalid_first_line_of_a_script_is_reported(words: str, reason: str) -> None:
    found = raftviz("run", "-", given=f"#!raftviz run {words}\nkill 1")
    assert found.exit_code == 2
    assert found.output.startswith("standard input:1:1: ")
    assert reason in found.output


def test_a_file_goes_before_a_scenario_of_its_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("split-vote").write_text("nonsense")
    assert "split-vote:1:1: expected a command" in raftviz("run", "split-vote").output


def test_the_table_of_commands_as_markdown() -> None:
    text = raftviz("commands", "--markdown").output
    for spec in TABLE:
        assert f"`{spec.syntax}`".replace("|", r"\|") in text
    rows = [row.replace(r"\|", "") for row in text.splitlines() if row.startswith("|")]
    assert {row.count("|") for row in rows} == {4}, "every row has three cells"
    assert raftviz("commands", "--markdown", "kill").exit_code == 2


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_a_shell_can_complete_raftviz(shell: str) -> None:
    script = raftviz("completion", shell)
    assert script.exit_code == 0
    assert f"_RAFTVIZ_COMPLETE={shell}_complete" in script.output


@pytest.mark.skipif(shutil.which("zsh") is None, reason="zsh is not installed")
def test_zsh_without_a_start_up_file_accepts_the_completion_script(tmp_path: Path) -> None:
    script = raftviz("completion", "zsh").output + "print $_comps[raftviz]"
    environment = os.environ | {"ZDOTDIR": str(tmp_path)}
    zsh = subprocess.run(["zsh", "-fc", script], env=environment, capture_output=True, text=True)
    assert (zsh.stdout, zsh.stderr) == ("_raftviz_completion\n", "")


def test_the_help_lists_the_options_of_a_class_before_those_of_authors_and_experts() -> None:
    text = raftviz("--help").output
    in_order = ["  --rate", "  --break", "options for your own Raft", "  --machine", "  --go-lab"]
    in_order += ["for experts", "  --simulation", "  --in-process"]
    positions = [text.index(words) for words in in_order]
    assert positions == sorted(positions)


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("raftviz comm", {"commands"}),
        ("raftviz commands par", {"partition"}),
        ("raftviz commands partition ", set()),
        ("raftviz lesson elec", {"elections"}),
        ("raftviz completion ", {"bash", "zsh", "fish"}),
        ("raftviz do part", {"partition"}),
        ("raftviz do kill lead", {"leader"}),
        ("raftviz do loss 1 -> 2 5", {"50%"}),
        ("raftviz run figure-7", {"figure-7"}),
        ("raftviz do --lab ", {"one", "two"}),
        ("raftviz watch --lab t", {"two"}),
    ],
)
def test_a_shell_completes_words(
    line: str, words: set[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    labs = {"one": Path("/tmp/one"), "two": Path("/tmp/two")}
    monkeypatch.setattr("raftviz.lab.backends.run_directory.running_labs", lambda: labs)
    asked = {"COMP_WORDS": line, "COMP_CWORD": str(len(line.split(" ")) - 1)}
    asked["_RAFTVIZ_COMPLETE"] = "bash_complete"
    run = CliRunner().invoke(main, env=asked, prog_name="raftviz")
    assert {row.partition(",")[2] for row in run.output.splitlines() if row} == words


def test_a_lab_that_runs_is_opened_or_watched(
    screen: Screen, monkeypatch: pytest.MonkeyPatch
) -> None:
    labs: dict[str, Path] = {}
    monkeypatch.setattr("raftviz.lab.backends.run_directory.running_labs", lambda: labs)
    monkeypatch.setattr(
        "raftviz.api.client.LabClient.attach", lambda socket, watching: (socket, watching)
    )
    nothing = raftviz("attach")
    assert (nothing.exit_code, nothing.stderr) == (
        2,
        "no lab accepts connections; start one with raftviz, without --in-process\n",
    )
    labs["one"] = Path("/tmp/one")
    assert raftviz("attach").exit_code == 7
    labs["two"] = Path("/tmp/two")
    assert raftviz("watch", "--lab", "two").exit_code == 7
    assert screen.attached == [(Path("/tmp/one"), False), (Path("/tmp/two"), True)]
    several = raftviz("watch")
    assert several.exit_code == 2
    assert several.stderr == "running labs: one, two; choose one with --lab NAME\n"


def test_without_a_terminal_there_is_nothing_to_open() -> None:
    result = raftviz("watch")
    assert result.exit_code == 2
    assert "raftviz do COMMAND" in result.stderr


def test_the_papers_timeouts_hold_for_any_number_of_servers(screen: Screen) -> None:
    raftviz("--servers", "25")
    assert screen.shown[0][0].election_timeout == (0.150, 0.300)
    refused = raftviz("--servers", "26")
    assert refused.exit_code == 2
    assert "a lab has 1 to 25 servers, not 26" in refused.stderr
