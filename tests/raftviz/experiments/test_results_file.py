"""An experiment's CSV file: resumed in any form that a spreadsheet saves, and only appended to."""

import csv
import io
import math
import re
import zlib
from itertools import count

import pytest

from raftviz.experiments.experiment import Experiment
from raftviz.experiments.reference import read_curves
from raftviz.experiments.results_file import COLUMNS, ResultsFile
from raftviz.experiments.series import Series
from raftviz.experiments.spreadsheet import MAX_LINES, MAX_ROW, CsvError
from raftviz.experiments.trials import Results, Trial, TrialJob

HEADER = ",".join(COLUMNS) + "\n"


def order_of(*lines):
    series = tuple(
        Series(line, x, f"servers {servers} delay {x}ms", (), "kill 1", "leader > 1", "", 0, 60)
        for servers, line in enumerate(lines, 3)
        for x in (1.5, 20)
    )
    return TrialJob(Experiment("mine", "Title", "ms", 2, series, "delay"))


ORDER = order_of("150–300 ms", "café, lent")
VALUES = (174.779665, 1037.5, 200.0, math.inf)
FIRST, SECOND = (
    [
        Trial(series.name, n, value)
        for series, value in zip(ORDER.experiment.series, VALUES, strict=True)
    ]
    for n in (1, 2)
)


def known(trials):
    return {(trial.series, trial.number): trial.value for trial in trials}


@pytest.fixture
def file(tmp_path):
    return tmp_path / "trials.csv"


@pytest.fixture
def clean(file):
    ResultsFile(file, ORDER).add(Results(FIRST))
    return file.read_bytes().decode()


def rewritten(text, change=lambda row: row, **dialect):
    output = io.StringIO()
    csv.writer(output, **dialect).writerows(map(change, csv.reader(text.splitlines())))
    return output.getvalue()


def decimal_commas(row):
    return [cell.replace(".", ",") for cell in row]


FORMS = {
    "no final newline": str.rstrip,
    "cut within CRLF": lambda text: text[:-1],
    "LF": lambda text: text.replace("\r\n", "\n"),
    "CR": lambda text: text.replace("\r\n", "\r"),
    "blank lines": lambda text: "\n" + text.replace("\r\n", "\r\n \r\n") + ",,,,\r\n",
    "semicolons": lambda text: rewritten(text, delimiter=";"),
    "tabs": lambda text: rewritten(text, delimiter="\t"),
    "decimal commas": lambda text: rewritten(text, decimal_commas, delimiter=";"),
    "quoted decimal commas": lambda text: rewritten(text, decimal_commas),
    "all quoted": lambda text: rewritten(text, quoting=csv.QUOTE_ALL),
    "reordered": lambda text: rewritten(text, lambda row: ["note", *reversed(row)]),
    "upper case": str.upper,
    "title and total": lambda text: f"sep=,\r\nMy results\r\n{text}Total,,4,1412.3,\r\n",
    "concatenated": lambda text: text + text,
    "thousands separator": lambda text: text.replace("1037.500000", '"1,037.5"'),
    "regrouped": lambda text: text.replace("174.779665", "174.779.665"),
    "x as a date": lambda text: text.replace(",1.5,", ",01. Mai,"),
    "trial as a decimal": lambda text: text.replace(",1,", ",1.00,"),
}


@pytest.mark.parametrize(
    ("form", "encoding"),
    [
        *((form, "utf-8") for form in FORMS),
        *(("no final newline", name) for name in ("utf-8-sig", "utf-16", "cp1252", "mac-roman")),
        ("tabs", "utf-16"),
        ("decimal commas", "cp1251"),
    ],
)
def test_a_resaved_file_resumes_like_the_clean_one(file, clean, form, encoding):
    saved = FORMS[form](clean).encode(encoding, errors="replace")
    file.write_bytes(saved)
    resumed = ResultsFile(file, ORDER)
    assert resumed.known == known(FIRST)
    resumed.add(Results(FIRST))
    assert file.read_bytes() == saved
    resumed.add(Results(FIRST + SECOND))
    assert file.read_bytes().startswith(saved)
    assert ResultsFile(file, ORDER).known == known(FIRST + SECOND)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"])
def test_new_rows_have_the_encoding_that_the_mark_states(file, clean, encoding):
    ResultsFile(file, ORDER).add(Results(SECOND))
    complete = file.read_bytes().decode()
    file.write_bytes(f"\ufeff{clean.rstrip()}".encode(encoding))
    ResultsFile(file, ORDER).add(Results(SECOND))
    assert file.read_bytes() == f"\ufeff{complete}".encode(encoding)


@pytest.mark.parametrize(
    ("name", "code_page"), [("150–300 ms, café", "cp1252"), ("да", "cp1251"), ("表", "cp932")]
)
def test_new_rows_repeat_a_name_as_excel_saved_it(file, name, code_page):
    order = order_of(name)
    first, second = (Trial(series.name, 1, 5.0) for series in order.experiment.series)
    ResultsFile(file, order).add(Results([first, second]))
    *rows, last = file.read_bytes().decode().encode(code_page).splitlines(keepends=True)
    file.write_bytes(b"".join(rows))
    ResultsFile(file, order).add(Results([first, second]))
    assert file.read_bytes() == b"".join([*rows, last])


def test_a_name_that_an_ansi_file_lacks_is_appended_in_ascii(file):
    ResultsFile(file, ORDER).add(Results(FIRST[:2]))
    file.write_bytes(saved := file.read_bytes().decode().encode("cp1252"))
    ResultsFile(file, ORDER).add(Results(FIRST))
    assert file.read_bytes().removeprefix(saved).startswith(rb'"caf\xe9, lent",')
    assert ResultsFile(file, ORDER).known == known(FIRST)


@pytest.mark.parametrize("number", ["1\u00a0037.5", "1’037.5"])
def test_an_ansi_file_may_separate_thousands(file, clean, number):
    file.write_bytes(clean.replace("1037.500000", number).encode("cp1252"))
    assert ResultsFile(file, ORDER).known == known(FIRST)


@pytest.mark.parametrize(
    ("save", "message"),
    [
        (lambda text: text.encode("utf-16-le"), "line 1: .* without a byte-order mark"),
        (lambda text: text.encode("utf-16")[:-1], "line 5: .* damaged"),
        (lambda text: text.encode() + text.encode("utf-16-le"), "line 6: .* UTF-16"),
    ],
)
def test_a_file_that_new_rows_would_garble_is_refused_unchanged(file, clean, save, message):
    file.write_bytes(saved := save(clean))
    with pytest.raises(CsvError, match=message):
        ResultsFile(file, ORDER)
    assert file.read_bytes() == saved


def test_a_reference_in_ansi_is_refused_because_its_names_are_shown(file):
    file.write_bytes("slow,0.5,200\nда,0.5,300\n".encode("cp1251"))
    with pytest.raises(CsvError, match=r"line 2: not UTF-8: .*ANSI"):
        read_curves(file, warn=[].append)


def test_new_rows_follow_the_conventions_of_the_file(file, clean):
    file.write_bytes(FORMS["decimal commas"](clean).encode("utf-16"))
    ResultsFile(file, ORDER).add(Results(SECOND[:1]))
    assert file.read_text("utf-16").splitlines()[-1].startswith("150–300 ms;1,5;2;174,779665;sim")


@pytest.mark.parametrize(
    ("pattern", "convert"),
    [
        (r"0\d{7}", lambda checksum: str(int(checksum))),
        (r"[1-9]\d{4}e\d\d", lambda checksum: f"{float(checksum):.2E}"),
        (r"[1-9]\d{4}e\d\d", lambda checksum: f"{float(checksum):.4E}".replace(".", ",")),
        (r"[1-9]\d{5}e\d", lambda checksum: f"{float(checksum):.0f}"),
    ],
)
def test_an_old_checksum_that_became_a_number_still_matches(file, pattern, convert):
    series = ORDER.experiment.series[0]
    for number in count(1):
        commands = "\n".join((*series.script(number), "True"))
        if re.fullmatch(pattern, checksum := f"{zlib.crc32(commands.encode()):08x}"):
            break
    file.write_text(f'{HEADER}{series.line},1.5,{number},200,"{convert(checksum)}"', "utf-8")
    assert ResultsFile(file, ORDER).known == {(series.name, number): 200}
    with pytest.raises(CsvError, match="line 2: "):
        ResultsFile(file, TrialJob(ORDER.experiment, in_process=False))


@pytest.mark.parametrize("name", ["=1+1", "+ pre-vote", "-1", "@A1", " =A1"])
def test_a_name_never_becomes_a_formula(file, name):
    order = order_of("plain", name)
    trials = [Trial(series.name, 1, 5.0) for series in order.experiment.series]
    ResultsFile(file, order).add(Results(trials))
    text = file.read_text()
    assert {row["line"] for row in csv.DictReader(text.splitlines())} == {"plain", f"'{name}"}
    for saved in (f"'{name}", name, "#NAME?"):
        file.write_text(text.replace(f"'{name}", saved))
        assert ResultsFile(file, order).known == known(trials)


@pytest.mark.parametrize("name", ["a;=1+1;", "a, +1", "a|@A1", 'a;"=1"', "-1;-2"])
def test_no_part_of_a_name_becomes_a_formula_with_another_delimiter(file, name):
    order = order_of(name)
    trials = [Trial(series.name, 1, 5.0) for series in order.experiment.series]
    ResultsFile(file, order).add(Results(trials))
    text = file.read_text()
    assert not re.search(r'[\n,;|][ "]*[-=+@]', text)
    for saved in (text, text.replace("'", "")):  # earlier releases wrote no apostrophe there
        file.write_text(saved)
        assert ResultsFile(file, order).known == known(trials)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (HEADER.strip(), "name,grade", "line 1: the columns are not line, x, "),
        ("174.779665", "n/a", "line 2: `n/a` is not a number"),
        ("174.779665", "nan", "line 2: `nan` is not a number"),
        ("174.779665", "-5", "line 2: the value is -5, not a time"),
        ("1.5,1,174", "1.5,0,174", "line 2: the trial is 0"),
        ("1.5,1,174", "1.5,2,174", "line 2: the trial was measured in another way"),
        ("174.779665,", "174.7\n", "line 2: the column commands has no checksum"),
        ("inf,", 'inf,"', "line 5: not CSV"),
        pytest.param("inf,", "," * MAX_ROW, "line 5: a row is longer than", id="long row"),
        pytest.param("inf,", "\n" * MAX_LINES, "more than 1,500,000 lines", id="many lines"),
    ],
)
def test_a_refused_file_is_unchanged(file, clean, old, new, message):
    file.write_bytes(content := clean.replace(old, new).rstrip().encode())
    with pytest.raises(CsvError, match=message):
        ResultsFile(file, ORDER)
    assert file.read_bytes() == content


def test_an_ambiguous_number_is_decided_by_the_others_or_refused(file, clean):
    header, _, row, *_ = rewritten(clean, delimiter=";").replace("1037.500000", "1,037").split("\n")
    file.write_text(f"{header}\n{row}", "utf-8")
    with pytest.raises(CsvError, match="1,037 may have a decimal mark or a thousands separator"):
        ResultsFile(file, ORDER)
    for mean, value in (("2,5", 1.037), ("2.5", 1037)):
        file.write_text(f"{header}\n{row}\nMean;;;{mean};", "utf-8")
        assert list(ResultsFile(file, ORDER).known.values()) == [value]
