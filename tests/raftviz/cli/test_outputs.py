"""One rule guards every output that a user names."""

import ast
import errno
import os
import shlex
import shutil
import struct
import subprocess
import sys
from contextlib import contextmanager
from io import BytesIO
from pathlib import Path
from unittest.mock import patch
from xml.etree import ElementTree

import click
import pytest
from PIL import Image, PdfParser

from raftviz.api.output_flags import OutputPath
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.commands.language import CommandText
from raftviz.environment.export_mark import ExportKind
from raftviz.seeds.report import save as save_seed
from raftviz.tui.output import screenshot
from raftviz.web import output_folder
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.tui.harness import explorer, lab_of
from tests.raftviz.tui.scenes import replication
from tests.repository.test_borders import MODULES, name, nodes, within
from tests.support.deadline import DEADLINE
from tests.support.systems import deny_new_entries, give_away, linux_only, owner_of

pytestmark = pytest.mark.usefixtures("no_zygote")

resource = pytest.importorskip("resource")

INPUTS = {
    "s.txt": "#!raftviz run --servers 1 --seed 1 --in-process\nwait leader != 0\n",
    "two.txt": "# @scene One\nwait 1ms\n# @scene Two\nwait 1ms\n",
    "logs.svg": "1 | 1",
    "e.toml": 'title="t"\nsettings="servers 1"\nscene=["wait settled"]\naction="put x 1"\n'
    '[[lines]]\nname="a"\n',
    "al.json": '{"format":"raftviz hand-in","version":1,"assignment":"w.q2.v1","student":"al",'
    '"items":[]}',
    "machine.py": "class Machine: ...\n",
}
PICTURES = [
    "logs 1|1 --figure out.svg",
    "logs 1|1 --figure out.png",
    "logs 1|1 --figure out.pdf",
    "export two.txt --to figure --scene 1 --output out.svg",
    "export two.txt --output out.pdf",
    "export two.txt --output out.gif",
    "export s.txt --output out.png",
    "export run.raftviz --output out.svg",
    "export run.raftviz --output out.png",
    "experiment e.toml --trials 1 --jobs 1 --svg out.svg",
]
IRREPLACEABLE = [
    "run s.txt --record out",
    "grade w.q2.v1 al.json --output out.csv",
    "export run.raftviz --to scenario --output out",
    "export run.raftviz --to lesson --output out",
    "export run.raftviz --to json --output out",
    "export run.raftviz --to shiviz --output out",
    "export run.raftviz --to perfetto --output out",
    "compare run.raftviz --if 'with pre-vote' --record out",
]
NEVER_FINISHED_HERE = [
    "--record out",
    "play s.txt --record out",
    "lesson elections --record out",
    "share --record out",
    "seeds --record out",
]
"""Commands that need a terminal, or that refuse the option."""
EVERY_OUTPUT = [*PICTURES, *IRREPLACEABLE, *NEVER_FINISHED_HERE]
FIGURE, RECORD, SCENARIO = PICTURES[0], IRREPLACEABLE[0], IRREPLACEABLE[2]
PAGES = "export two.txt --output out.png"


def picture(file_format):
    stream = BytesIO()
    Image.new("RGB", (4, 3), "red").save(stream, file_format)
    return stream.getvalue()


@pytest.fixture(scope="module")
def inputs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("inputs")
    for file, text in INPUTS.items():
        (folder / file).write_text(text)
    recorded = raftviz("run", str(folder / "s.txt"), "--record", str(folder / "run.raftviz"))
    assert recorded.exit_code == 0
    return folder


@pytest.fixture(autouse=True)
def home(inputs, tmp_path, monkeypatch):
    """Work in a folder with the inputs, and draw tiny pictures in place of the slow real ones."""

    async def draw(past, at):
        return "<svg></svg>"

    def images(shots, painter, show):
        return (Image.new("RGB", (4, 3)) for _ in shots)

    monkeypatch.chdir(shutil.copytree(inputs, tmp_path / "home"))
    monkeypatch.setattr("raftviz.tui.app.draw", draw)
    monkeypatch.setattr("raftviz.slides.formats._images", images)
    monkeypatch.setattr(
        "raftviz.slides.formats._palette", lambda *_: Image.new("RGB", (1, 1)).quantize()
    )
    monkeypatch.setattr("raftviz.cli.export._png", lambda _: picture("png"))
    monkeypatch.setattr("raftviz.cli.figure._pngs", lambda _: [picture("png")])


def output_of(command):
    return Path(command.split()[-1])


def contents():
    return {path: path.is_file() and path.read_bytes() for path in Path().rglob("*")}


def succeeds(command):
    result = raftviz(*shlex.split(command))
    assert isinstance(result.exception, SystemExit | None), result.exc_info
    has_diverged = command.startswith("compare") and result.exit_code == 1
    assert result.exit_code == 0 or has_diverged, result.stderr


def refusal(command):
    """Return the error of a command that must print no result and change no file."""
    before = contents()
    result = raftviz(*shlex.split(command))
    assert (result.exit_code, result.stdout) == (2, ""), result.stderr
    assert contents() == before
    return result.stderr


@contextmanager
def full_disk(room=0):
    """Make the system refuse to extend any file beyond ``room`` bytes."""
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (room, limits[1]))
    try:
        with patch("sys.dont_write_bytecode", True):  # an import would store a truncated .pyc
            yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


@pytest.mark.parametrize("command", EVERY_OUTPUT)
def test_a_foreign_file_is_refused_with_the_name_of_the_flag(command):
    output_of(command).write_text("my only copy")
    assert refusal(command).startswith(f"{output_of(command)}: the file exists")
    assert "--overwrite" in refusal(command)


@pytest.mark.parametrize(
    ("command", "work"),
    [
        ("run s.txt --go-lab . --record out", "raftviz.api.flags.build_go_lab"),
        ("export two.txt --output out.pdf", "raftviz.cli.slides._shots"),
        ("export s.txt --output out.png", "raftviz.cli.slides._contents"),
        (SCENARIO, "raftviz.cli.export.load_recording"),
        ("experiment e.toml --csv new.csv --svg out", "raftviz.cli.experiments._run_trials"),
        ("grade w.q2.v1 al.json --output out.csv", "raftviz.lesson.grading.grades.grade_all"),
        (IRREPLACEABLE[-1], "raftviz.cli.compare._replay_both"),
    ],
)
def test_the_refusal_precedes_the_work(command, work, monkeypatch):
    monkeypatch.setattr(work, lambda *_: pytest.fail("the work began"))
    output_of(command).write_text("my only copy")
    assert "--overwrite" in refusal(command)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("command", PICTURES)
def test_a_picture_is_replaced_until_it_is_edited(command):
    succeeds(command)
    file = output_of(command)
    first_inode = file.stat().st_ino
    succeeds(command)
    assert file.stat().st_ino != first_inode
    edited = bytearray(file.read_bytes())
    edited[4] ^= 1
    file.write_bytes(edited)
    assert "--overwrite" in refusal(command)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("command", IRREPLACEABLE)
def test_a_recording_or_a_text_is_replaced_only_with_overwrite(command):
    succeeds(command)
    assert "--overwrite" in refusal(command)
    output_of(command).write_text("my only copy")
    succeeds(f"{command} --overwrite")
    assert b"my only copy" not in output_of(command).read_bytes()


@pytest.mark.parametrize(
    "command", ["--overwrite run s.txt --record out", "--record out run s.txt --overwrite"]
)
def test_overwrite_may_precede_or_follow_the_subcommand(command):
    Path("out").write_text("old")
    succeeds(command)
    succeeds("export out --to json")


@pytest.mark.parametrize("file_format", ["png", "gif", "pdf"])
def test_a_picture_from_another_program_is_foreign(file_format):
    Path(f"out.{file_format}").write_bytes(picture(file_format))
    assert "--overwrite" in refusal(f"export s.txt --output out.{file_format}")


def test_an_export_of_another_kind_or_format_is_refused():
    succeeds(FIGURE)
    assert "SVG from `raftviz experiment`" in refusal("experiment e.toml --svg out.svg")
    succeeds("export two.txt --to pdf --output deck")
    assert "GIF from `raftviz export`" in refusal("export two.txt --to gif --output deck")


@pytest.mark.parametrize("file_format", ["png", "gif"])
def test_a_marked_image_is_well_formed_and_keeps_its_pixels(file_format):
    marked = ExportKind("export", file_format).marked(picture(file_format))
    Image.open(BytesIO(marked)).verify()
    image = Image.open(BytesIO(marked))
    assert image.convert("RGB").getcolors() == [(12, (255, 0, 0))]
    assert getattr(image, "n_frames", 1) == 1


def test_a_marked_pdf_or_svg_is_well_formed():
    succeeds("export two.txt --output out.pdf")
    assert len(PdfParser.PdfParser(buf=Path("out.pdf").read_bytes()).pages) == 2
    succeeds(FIGURE)
    assert ElementTree.parse("out.svg").getroot().tag.endswith("svg")


def test_each_numbered_page_is_guarded_and_the_bare_name_is_left_alone():
    Path("out.png").write_text("my photo")
    succeeds(PAGES)
    succeeds(PAGES)
    Path("out-01.png").unlink()
    Path("out-02.png").write_text("my photo")
    assert refusal(PAGES).startswith("out-02.png: the file exists")
    succeeds(f"{PAGES} --overwrite")
    assert Path("out-02.png").read_bytes().startswith(b"\x89PNG")
    assert Path("out.png").read_text() == "my photo"


def test_no_page_is_replaced_if_the_disk_takes_only_some(monkeypatch):
    succeeds(PAGES)
    monkeypatch.setattr("raftviz.cli.slides._contents", lambda *_: [b"small", bytes(9999)])
    with full_disk(room=1000):
        assert refusal(PAGES).startswith("out-02.png: ")


def test_a_file_that_appears_during_the_work_is_kept(monkeypatch):
    def draw_slowly(pictures):
        Path("out.png").write_text("my photo")
        return [picture("png")]

    monkeypatch.setattr("raftviz.cli.figure._pngs", draw_slowly)
    assert "--overwrite" in raftviz("logs", "1|1", "--figure", "out.png").stderr
    assert Path("out.png").read_text() == "my photo"


@pytest.mark.parametrize(
    ("command", "source"),
    [
        ("run s.txt --record out", "s.txt"),
        ("play s.txt --record out", "s.txt"),
        ("lesson s.txt --record out", "s.txt"),
        ("run s.txt --machine machine.py:Machine --record out", "machine.py"),
        (IRREPLACEABLE[-1], "run.raftviz"),
        (SCENARIO, "run.raftviz"),
        ("export two.txt --output out.pdf", "two.txt"),
        ("logs logs.svg --figure out.svg", "logs.svg"),
        ("experiment e.toml --svg out", "e.toml"),
        ("grade w.q2.v1 al.json --output out.csv", "al.json"),
    ],
)
def test_overwrite_never_replaces_an_input_under_any_name(command, source):
    output_of(command).symlink_to(source)
    assert "would overwrite an input" in refusal(f"{command} --overwrite")


@pytest.mark.parametrize("command", [FIGURE, RECORD, SCENARIO])
def test_a_symbolic_link_stands_for_its_target(command):
    link, target = output_of(command), Path("target")
    link.symlink_to(target)
    succeeds(command)
    assert target.stat().st_size
    target.write_text("my only copy")
    assert "--overwrite" in refusal(command)
    succeeds(f"{command} --overwrite")
    assert link.is_symlink()
    assert b"my only copy" not in target.read_bytes()


@pytest.mark.parametrize("command", [FIGURE, RECORD, SCENARIO])
def test_an_empty_file_is_filled_in_place(command):
    with output_of(command).open("w+b") as temporary:
        succeeds(command)
        assert temporary.read()


@pytest.mark.parametrize("old", [None, "", "my only copy"])
@pytest.mark.parametrize("command", [FIGURE, RECORD, IRREPLACEABLE[1]])
def test_a_failed_write_leaves_the_old_file_whole_and_no_new_one(command, old):
    if old is not None:
        output_of(command).write_text(old)
    before = contents()
    with full_disk(room=5):
        result = raftviz(*command.split(), "--overwrite")
    assert result.exit_code
    assert str(output_of(command)) in f"{result.stderr}{result.exception}"
    assert contents() == before


def failing(number):
    def fail(*_):
        raise OSError(number, os.strerror(number))

    return fail


@pytest.mark.parametrize("may_set_owner", [True, False])
@pytest.mark.parametrize("command", [FIGURE, RECORD, IRREPLACEABLE[1]])
def test_a_replaced_file_keeps_its_owner_group_and_mode(command, may_set_owner, monkeypatch):
    file = output_of(command)
    file.write_text("last week")
    file.chmod(0o646)
    colleague, before = give_away(file), file.stat()
    if not may_set_owner:
        monkeypatch.setattr("os.fchown", failing(errno.EPERM))
    succeeds(f"{command} --overwrite")
    assert b"last week" not in file.read_bytes()
    assert (owner_of(file), file.stat().st_mode) == (colleague, before.st_mode)
    assert (file.stat().st_ino != before.st_ino) == may_set_owner


@linux_only("access control lists as extended attributes")
def test_a_replaced_file_keeps_its_access_list():
    name, nobody = "system.posix_acl_access", 2**32 - 1
    owner, named_user, group, mask, others = 1, 2, 4, 16, 32
    grants = [(owner, 6, nobody), (named_user, 6, 12345), (group, 0, nobody)]
    grants += [(mask, 6, nobody), (others, 0, nobody)]
    access_list = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *row) for row in grants)
    Path("out").write_text("last week")
    try:
        os.setxattr("out", name, access_list)
    except OSError:
        pytest.skip("this file system has no access control lists")
    succeeds(f"{SCENARIO} --overwrite")
    assert os.getxattr("out", name) == access_list


@pytest.fixture(params=["mounted", "in a denied folder"])
def no_rename(request, monkeypatch):
    if request.param == "mounted":
        monkeypatch.setattr("os.replace", failing(errno.EBUSY))
    else:
        deny_new_entries(monkeypatch, Path.cwd())


@pytest.mark.parametrize("old", ["short", "long" * 9999], ids=["short", "long"])
def test_a_file_that_no_rename_can_replace_is_overwritten(old, no_rename):
    Path("out").write_text(old)
    expected = raftviz(*SCENARIO.split()[:-2]).stdout_bytes
    before = contents()
    succeeds(f"{SCENARIO} --overwrite")
    assert contents() == {**before, Path("out"): expected}


def test_a_recording_overwrites_a_file_that_no_rename_can_replace(no_rename):
    Path("out").write_text("long" * 9999)
    succeeds(f"{RECORD} --overwrite")
    succeeds("export out --to json")


def test_a_full_disk_leaves_a_file_whole_that_would_be_overwritten(monkeypatch):
    Path("out.csv").write_text("old")
    deny_new_entries(monkeypatch, Path.cwd())
    with full_disk(room=5):
        assert os.strerror(errno.EFBIG) in refusal(f"{IRREPLACEABLE[1]} --overwrite")


def test_a_denied_folder_fails_at_once(monkeypatch):
    deny_new_entries(monkeypatch, Path.cwd())
    assert refusal(IRREPLACEABLE[1]) == f"out.csv: {os.strerror(errno.EACCES)}\n"


def test_a_denied_folder_fails_a_page_at_once(monkeypatch):
    deny_new_entries(monkeypatch, Path.cwd())
    with pytest.raises(PermissionError):
        output_folder.install(Path.cwd(), {"index.html": b""})


def test_a_failed_write_leaves_no_file_under_a_derived_name():
    before = contents()
    with full_disk(room=5):
        assert raftviz("lesson", "new", "mine").exit_code == 2
        with pytest.raises(OSError, match=r"seed-1\.txt"):
            save_seed("kill leader", "seed-1")
        with pytest.raises(OSError, match=r"\.svg"):
            screenshot.save(1.0, "<svg></svg>")
    assert contents() == before


def test_a_kit_is_written_whole_or_not_at_all():
    succeeds("kit go whole")
    largest = max(file.stat().st_size for file in Path("whole").iterdir())
    with full_disk(room=largest - 1):
        assert raftviz("kit", "go", "part").exit_code == 2
    assert list(Path("part").iterdir()) == []


async def test_save_can_be_repeated_after_a_full_disk_and_then_says_what_to_do():
    async with explorer(lab_of(replication())) as pilot:

        async def save():
            pilot.app.actions.commands.run_typed(Trusted(CommandText("save demo.txt")))
            workers = [worker for worker in pilot.app.workers if worker.group == "save"]
            await pilot.app.workers.wait_for_complete(workers)
            return pilot.app.state.prompt.last_command.answer

        with full_disk():
            assert not (await save()).ok
        assert not Path("demo.txt").exists()
        assert (await save()).ok
        assert (await save()).text == "demo.txt exists; save under another name, or remove it"


@pytest.mark.parametrize("command", [FIGURE, RECORD, SCENARIO, PICTURES[2]])
def test_a_named_pipe_gets_the_output(command):
    pipe = output_of(command)
    os.mkfifo(pipe)
    with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        succeeds(command)
        assert b"raftviz" in reader.read()
    assert pipe.is_fifo()


def test_standard_output_keeps_what_its_file_holds():
    command = [sys.executable, "-m", "raftviz", *SCENARIO.split()[:-1], "/dev/stdout"]
    with open("log", "wb", buffering=0) as log:
        log.write(b"before\n")
        subprocess.run(command, stdout=log, check=True, timeout=DEADLINE)
        log.write(b"after\n")
    first, shebang, *_, last = Path("log").read_text().splitlines()
    assert (first, shebang[:2], last) == ("before", "#!", "after")


def test_overwrite_leaves_the_rules_of_appended_trials_and_banks():
    trials = "experiment e.toml --jobs 1 --overwrite --csv out.csv --trials"
    succeeds(f"{trials} 1")
    first = Path("out.csv").read_text()
    succeeds(f"{trials} 2")
    assert Path("out.csv").read_text().removeprefix(first).count("\n") == 1
    Path("out.csv").write_text("name,midterm\n")
    assert "the columns are not" in refusal(f"{trials} 1")
    Path("bank.xml").write_text("<mine/>")
    assert "is not a bank" in refusal("--overwrite bank bank.xml")


def test_a_script_cannot_give_overwrite():
    Path("s.txt").write_text("#!/usr/bin/env -S raftviz run --overwrite\nwait 1ms\n")
    assert "--overwrite is only allowed on the command line" in refusal("run s.txt --record out")


@pytest.mark.parametrize("line", ["overwrite = true", 'settings = "overwrite"'])
def test_no_lesson_experiment_or_settings_file_gives_overwrite(line, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(Path.cwd()))
    Path("raftviz").mkdir()
    Path("raftviz/settings.toml").write_text(line)
    Path("mine.md").write_text(f'+++\ntitle = "T"\n{line}\n+++\n\n## One\n\nText.\n')
    Path("e.toml").write_text(INPUTS["e.toml"].replace('settings="servers 1"', line))
    Path("out").write_text("my only copy")
    assert "the file exists" in refusal("lesson mine.md --record out")
    assert "overwrite" in refusal("experiment e.toml --svg out")


OWN_RULES = {
    ("experiment", "csv_file"),  # appends, and refuses another table
    ("bank", "file"),  # replaces only a bank
    ("page", "folder"),  # replaces only what its manifest lists
    ("kit", "folder"),  # replaces nothing
}
READ_ONLY = {"machine", "words", "file"}
"""The parameters that name an input, but not as a ``click.Path`` that must exist."""


def parameters():
    for subcommand, command in {"": main, **main.commands}.items():
        for parameter in command.params:
            yield subcommand, command, parameter


def may_name_an_output(parameter):
    if isinstance(parameter.type, click.Path):
        return not parameter.type.exists
    if isinstance(parameter.type, click.File):
        return True
    label = f"{parameter.metavar} {parameter.name}".upper()
    is_path = any(word in label for word in ("FILE", "DIR", "FOLDER", "PATH", "OUTPUT"))
    return is_path and parameter.name not in READ_ONLY


def test_every_option_that_names_an_output_is_under_the_rule_and_tried_here():
    tried = set()
    for command in EVERY_OUTPUT:
        first, *_, flag, _ = ["", *command.split()] if command[0] == "-" else command.split()
        tried.add((first, flag))
    found = set()
    for subcommand, command, parameter in parameters():
        if may_name_an_output(parameter) and (subcommand, parameter.name) not in OWN_RULES:
            assert isinstance(parameter.type, OutputPath), (subcommand, parameter.name)
            assert "overwrite" in {other.name for other in command.params}, subcommand
            found.add((subcommand, parameter.opts[0]))
    assert found == tried


def writes_a_file(node):
    if not isinstance(node, ast.Call):
        return False
    called = getattr(node.func, "attr", None) or getattr(node.func, "id", None)
    if called != "open":
        return called in ("write_bytes", "replace_content") or is_path_write_text(node, called)
    words = [*node.args, *(keyword.value for keyword in node.keywords if keyword.arg == "mode")]
    modes = [word.value for word in words if isinstance(word, ast.Constant)]
    return any(str(mode).startswith(("w", "a", "x", "r+")) for mode in modes)


def is_path_write_text(node, called):
    """click's formatter has a ``write_text`` too, which takes no encoding."""
    return called == "write_text" and bool(node.keywords)


def test_the_code_behind_the_outputs_writes_no_file_by_itself():
    parts = ("cli", "export", "slides", "recording", "seeds", "tui.actions")
    packages = {f"raftviz.{part}" for part in parts}
    modules = [path for path in MODULES if within(name(path), packages)]
    writers = {name(path) for path in modules if any(map(writes_a_file, nodes(path)))}
    assert writers == {"raftviz.cli.bank"}


def test_a_file_that_appears_before_the_lab_starts_is_not_recorded_over(monkeypatch):
    def read_slowly(name):
        Path("out").write_text("precious")
        return INPUTS[name].encode()

    monkeypatch.setattr("raftviz.script.loader._read", read_slowly)
    result = raftviz("run", "s.txt", "--record", "out")
    assert Path("out").read_text() == "precious"
    assert "add --overwrite" in result.exception.strerror  # which the entry point prints


@pytest.mark.processes
@pytest.mark.parametrize("is_reserved", [False, True])
def test_a_lab_that_does_not_start_leaves_no_recording(is_reserved):
    if is_reserved:
        Path("out").touch()
    before = contents()
    result = raftviz("run", "two.txt", "--servers=1", "--program=all=./typo", "--record=out")
    assert "did not start" in result.stderr
    assert contents() == before
