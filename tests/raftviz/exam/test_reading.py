"""``read_logs`` reads logs as people copy them, or says what is wrong. It never misreads them."""

import re
from random import Random

import pytest

from raftviz.exam.answers.problem import format_problem, read_problem
from raftviz.exam.logs import MAX_TEXT, LogsError
from raftviz.exam.reading import TermTable, format_table, read_logs

LOGS = ((1, 1, 2), (1, 1), ())


@pytest.mark.parametrize(
    "text",
    [
        "1 1 2 | 1 1 | -",
        "1 1 2|1 1|empty",
        "1 1 2; 1 1; ∅",
        "1 1 2 / 1 1 / –",
        "\ufeff1 1 2\r\n1 1\r\n-\r\n",
        "\n  1\t1\t2  \n\n1\t1\t\n—\n\n",
        "1,1,2\n1,1,\n-,,",
        "S1,1,1,2\nS2,1,1,\nS3,,,",
        "# Question 1\n1 1 2  # the leader\n1 1\n-",
        "[[1, 1, 2], [1, 1], []]",
        "[1,1,2],\n[1,1],\n[],",
        "S1: 1 1 2\nS2: 1 1\nS3:",
        "S3: -\nS1: 1, 1, 2\nS2: 1, 1",
        "S1: 1 1 2\n1 1\nS3: -",
        "S1: 1 1 2, S2: 1 1, S3: -",
        "s1=[1,1,2]; s2=[1,1]; s3=[]",
        "Server 1: 1 1 2\nServer 2: 1 1\nServer 3: (empty)",
        "leader: 1 1 2\n(a) 1 1\n(b) -",
        "index  1  2  3\nS1    [1][1][2]\nS2    [1][1]\nS3    empty",
        "| 1 1 2 |\n| 1 1 |\n| - |",
        "1\u00a01\u202f2 | 1\u200b 1 | \u2212",
        "Ｓ１：１，１，２｜Ｓ２：１　１｜Ｓ３：－",
    ],
)
def test_copied_logs_are_read(text):
    assert read_logs(text).logs == LOGS


FORMS = {
    "one log": ("1 1 2", "1 1 2"),
    "labels from 0": ("S0: 1\nS1: 2", "S0: 1 | S1: 2"),
    "labels without colon": ("P2  1, 2 \nP1  1, 1 ", "P1: 1 1 | P2: 1 2"),
    "labels with a gap": ("S5: 1\nS2: 2", "S5: 1 | S2: 2"),
    "labels in a line": ("S1: 1 2    S2: 1   S3: 1 3", "1 2 | 1 | 1 3"),
    "bare labels in a line": ("S1 2 S2 []", "2 | -"),
    "names": ("Alice: 1\nBob: 1 2", "Alice: 1 | Bob: 1 2"),
    "shared label": ("follower: 1\nfollower: 2", "follower 1: 1 | follower 2: 2"),
    "shared log": ("S1: 1 2\nS2,S3: 1", "1 2 | 1 | 1"),
    "label above its log": ("a:\n1 1\nb:\n1 2", "a: 1 1 | b: 1 2"),
    "one label above": ("leader\n1 1\n(a) 1", "leader: 1 1 | (a): 1"),
    "letters in a line": ("(a) 1 1 (b) 1 2", "(a): 1 1 | (b): 1 2"),
    "letters and commands": ("(a) 1 (x) 2 (y)\n(b) 1 (x)", "(a): 1 2 | (b): 1"),
    "arrows and words": ("S1 -> 1 1   leader\nS2 -> 1 - slow", "S1 (leader): 1 1 | S2: 1"),
    "index and marked term": ("S1: [1,T1] [2,T3]\nS2: 1:T1 ✓", "1 3 | 1"),
    "short rule": ("| | 4 | 5 |\n|-|-|-|\n|S1|1|1|\n|S2|1||", "index 4 | 1 1 | 1"),
    "sentence": ("S1 (leader, term 6): 1 6; S2: 1.", "S1 (leader, term 6): 1 6 | S2: 1"),
    "former leader": ("S1 (old leader): 1\nS2: 1 <- leader", "S1: 1 | S2 (leader): 1"),
    "leader and term": ("leader (term 3): 1\nf: 1", "leader (leader, term 3): 1 | f: 1"),
    "Figure 7": (
        "1 2 3 4 log index\nleader for term 8 1 1 1 4\n(a) 1 1 1\n(b) 1 1 2 2",
        "leader for term 8: 1 1 1 4 | (a): 1 1 1 | (b): 1 1 2 2",
    ),
    "bare indexes": ("1 2 3\nleader 1 1 2\n(a) 1", "leader: 1 1 2 | (a): 1"),
    "bare indexes from 10": ("10 11 12 13\nS1: 3\nS2: 3 3 4", "index 10 | 3 | 3 3 4"),
    "marked indexes": ("index 20 21 22\n1 1 2\n1", "index 20 | 1 1 2 | 1"),
    "indexes above one line": ("index 20\n1 1 2 | 1", "index 20 | 1 1 2 | 1"),
    "indexes with remark": ("   10 11 <- log entry #\nS1: 3\nS2: 3  4", "index 10 | 3 | 3 4"),
    "axis": ("R0 | 1-1  3-2\nR1 | 1-1\n-----1----2---> log index", "R0: 1 3 | R1: 1"),
    "ellipsis with index": ("index 7\nS1: ...9 10\nS2: ...9", "index 7 | 9 10 | 9"),
    "placeholder": ("0 1 2\nS1: 0 1 1\nS2: 0", "1 1 | -"),
    "log that counts up": ("1 2 3 | 1 2 | 1", "1 2 3 | 1 2 | 1"),
    "list that counts up": ("[1, 2, 3]\n[1]", "1 2 3 | 1"),
    "first log without label": ("1 2\nS2: 1\nS3: 1", "1 2 | 1 | 1"),
    "CSV": ("Server,1,2,3\nA,1,1,2\nB,1,,\nC,,,\n,,,", "A: 1 1 2 | B: 1 | C: -"),
    "quoted CSV": ('"Server","Log"\n"S1","1,1"\n"S2","1"', "1 1 | 1"),
    "semicolons": ("sep=;\nIndex;4;5\nS1;1;1\nS2;1;", "index 4 | 1 1 | 1"),
    "tabs": ("\t5\t6\nS1\t1\t2\nS2\t1\t\nS3\t\t\n", "index 5 | 1 2 | 1 | -"),
    "Markdown table": (
        "| 服务器 | Slot 10 | Slot 11 |\n| --- | --- | --- |\n| S1 | 3 | |\n| S2 | 3 | <b>4</b> |",
        "index 10 | 3 | 3 4",
    ),
    "table without labels": ("| 1 | 1 |\n| 1 | 2 |", "1 1 | 1 2"),
    "Markdown list": ("- **S1**: `[1:X, 2:Y]`\n- **S2**: `[1:X]`", "1 2 | 1"),
    "numbered list": ("1) 1 1\n2) 1 2", "1 1 | 1 2"),
    "box drawing": ("   ┌───┬───┐\nS1 │ 1 │ 2 │\n   ├───┼───┘\nS2 │ 1 │\n   └───┘", "1 2 | 1"),
    "boxes": ("S1: [1][1]  <-- 4 and S2\nS2: [1][2] (slow)", "1 1 | 1 2"),
    "boxes of one log": ("S1: [1][1][2]", "1 1 2"),
    "comment": ("#      1  2\n# n1: [1][1]\n# n2: [1]", "n1: 1 1 | n2: 1"),
    "title and fence": ("Logs:\n```\n1 1\n1 2\n```", "1 1 | 1 2"),
    "indented JSON": ("[\n [1, 1],\n [1, 2]\n]", "1 1 | 1 2"),
    "JSON object": ('{"S1": [1, 1], "S2": [1]}', "1 1 | 1"),
    "commands": ("S1: 1 x←3 2 y ← 1\nS2: 1:x←3\nS3: (1, x=3) (3, y=9)", "1 2 | 1 | 1 3"),
    "line of commands": ("S1: 1 2\n x←3 y←1\nS2: 1", "1 2 | 1"),
    "marked terms": ("S1: [e1(T1), e3(T2)]  ← S2\nS2: T1 T3", "1 2 | 1 3"),
    "index and term": ("(1,1) (2,1)\n(1,1) (2,2)", "1 1 | 1 2"),
    "pairs that agree": ("1-1 2-2 | 1-1", "1 2 | 1"),
    "named fields": ("Index:0 Cmd:a Term:0|Index:1 Cmd:b Term:2\nIndex:0 Term:0|", "2 | -"),
    "run of one term": (
        "leader : (idx=100,term=2)(idx=101,term=5)[...](idx=104,term=5)",
        "index 100 | leader: 2 5 5 5 5",
    ),
    "descriptions": (
        "S1 new leader: [1,1]\n(a) Missing last 6 entries: [1]\nnode 3 ends in term 2: 1 2",
        "S1 (leader): 1 1 | (a): 1 | node 3: 1 2",
    ),
    "terms before a later label": ("S1 empty S2: 1", "- | 1"),
    "names in parentheses": ("// idx      1 2\n// term (L) 1 3\n// term (F) 1", "L: 1 3 | F: 1"),
    "letters after a role": ("follower (a): 1\nfollower (b) 1 2", "(a): 1 | (b): 1 2"),
    "letter after a name": ("S1 (L): 1 2\nS2 (F): 1", "1 2 | 1"),
    "most terms": ("1 | 99", "1 | 99"),
    "most servers": ("|".join("1" * 9), " | ".join("1" * 9)),
    "most entries": ("1 " * 30, " ".join("1" * 30)),
    "most characters": ("1 | 1".ljust(MAX_TEXT), "1 | 1"),
}


@pytest.mark.parametrize(("text", "meant"), FORMS.values(), ids=FORMS)
def test_form_is_read_as_meant_and_survives_formatting(text, meant):
    table = read_logs(text)
    assert format_table(table) == meant
    assert read_logs(meant) == table


def test_table_has_the_labels_the_leader_and_notes():
    table = read_logs("5 6\nP2 (leader, term 4): 1:X 4:Y\nP1 (slow): 1:X")
    assert table == TermTable(("P1", "P2"), ((1,), (1, 4)), first_index=5, leader=2, term=4)
    assert table.notes == (
        "Read line 1 as the indexes, from 5.",
        "Read '1:X' as an entry of term 1.",
        "Ignored the remark 'slow' on P1.",
        "If a server is down, mark it '(down)', or name it with --down.",
    )


@pytest.mark.parametrize(
    ("text", "meant", "note"),
    [
        ("1 1 (3) | 1", "1 1 3 | 1", "Read '(3)' in log 1 as part of the log. If"),
        ("S1 (3) 4\nS2 3", "3 4 | 3", "Read '(3)' in line 1 as part of the log. If"),
        ("1:5 2:7 | 1:5", "5 7 | 5", "as an index and a term. If the pairs are terms with"),
        ("leader (slow): 1", "leader: 1", "Ignored the remark 'slow' on leader."),
        ("[1][1][2]", "1 | 1 | 2", "Read each box as a log. If"),
        ("1 2 3\n1 2\n-", "1 2 3 | 1 2 | -", "Read line 1 as a log. If"),
    ],
)
def test_likelier_of_two_readings_comes_with_a_note(text, meant, note):
    table = read_logs(text)
    assert format_table(table) == meant
    assert note in " ".join(table.notes)


@pytest.mark.parametrize(
    "text", ["(1, 1) | (3)", "(1) (2) | 1", "1 2 3 | 1 2 | 1", "[1], [1], [2]"]
)
def test_certain_reading_has_no_note(text):
    assert read_logs(text).notes == ()


@pytest.mark.parametrize(
    ("text", "remedy", "remedied", "meant"),
    [
        ("5, (leader) 6 | 5", "delete each such remark", "5,  6 | 5", "5 6 | 5"),
        ("1222333333 | 1", "put a space between", "1 2 2 2 3 | 1", "1 2 2 2 3 | 1"),
        ("124 | 1", "put a space between", "1 2 4 | 1", "1 2 4 | 1"),
        ("1 then 2 | 1", "leave only its label and terms", "1 2 | 1", "1 2 | 1"),
        ("a: 1 | commit: 1 | b: 1", "delete the rows that are not", "a: 1 | b: 1", "a: 1 | b: 1"),
        ("...9 10 | ...9", "any index above 1", "index 2 | ...9 10 | ...9", "index 2 | 9 10 | 9"),
        (
            "index 5 | ...9 | 9",
            "entry; write out the earlier",
            "index 5 | 9 | 9",
            "index 5 | 9 | 9",
        ),
    ],
)
def test_remedy_fits_the_fault_and_loses_no_term(text, remedy, remedied, meant):
    with pytest.raises(LogsError, match=remedy):
        read_logs(text)
    assert format_table(read_logs(remedied)) == meant


@pytest.mark.parametrize(
    ("stray", "clause"),
    [
        ("; servers=5", "; servers 5"),
        ("\nservers 5\n", "; servers 5"),
        ("; down=S1", "; down S1"),
        ("\nleader: S1", "; leader S1"),
    ],
)
def test_clause_in_another_form_is_refused_with_the_right_one(stray, clause):
    logs = "S1: 1 1; S2: 1"
    with pytest.raises(LogsError, match=f"write '{clause}'"):
        read_problem(logs + stray)
    assert format_problem(read_problem(logs + clause)) == f"1 1 | 1{clause}"
    assert format_problem(read_problem(f"{logs} # {clause}")) == "1 1 | 1"


REFUSALS = [
    ("S1-S3: 1\nS4: 2", "line 1: 'S1-S3' may name several servers", "S1, S2, S3: 1\nS4: 2"),
    ("S1 and S2: 1\nS3: 2", "line 1: 'S1 and S2' may name several", "S1, S2: 1\nS3: 2"),
    ("node 1 and 2: 1\nnode 3: 1", "line 1: ", "S1, S2: 1\nS3: 1"),
    ("10 11 12\n3 3\n3", "line 1: '10 11 12' may be the indexes", "index 10 11 12\n3 3\n3"),
    ("", "expected 1 to 9 logs", "1"),
    ("|".join("1" * 10), "found 10", "1"),
    ("S1: 1 " * 1000, "the line holds more than 9 logs", "1"),
    ("1" * (MAX_TEXT + 1), "more than 10000 characters", "1"),
    ("1 2 3 4\n1 1 2\n1", "line 1: '1 2 3 4' may be the indexes", "index 1 2 3 4\n1 1 2\n1"),
    ("Knoten,1,2,3\nS1,1\nS2,1", "line 1: '1 2 3' may be the indexes", "index,1,2,3\nS1,1\nS2,1"),
    ("S1: 1\nS2: 1\n1 2 3", "line 3: '1 2 3' may be the indexes", "S1: 1\nS2: 1\nS3: 1 2 3"),
    ("Server,1,2\n1,1,1\n2,1,", "line 2: the first column may", "Server,1,2\nS1: 1,1\nS2: 1,"),
    ("Server,,2\nS1,1,1", "line 1: the indexes are not consecutive", "Server,1,2\nS1,1,1"),
    ("Knoten,7,8\nS1,1,1", "line 1: '7 8' may be the indexes", "index,7,8\nS1,1,1"),
    ("S1,1\nS2,1\nTotal,2", "line 3: ", "S1,1\nS2,1"),
    ("index 1 2 4\n1\n1", "line 1: the indexes are not consecutive", "index 1\n1\n1"),
    ("index 1\n1\nindex 5\n1", "line 3: this is a second row", "index 1\n1"),
    ("- 0 1 2\n- 1 1\n- 1", "line 2: there is an entry at index 0", "- 1 1\n- 1"),
    ("1-2 | 1-2", "log 1: cannot tell which number in '1-2'", "1 | 1"),
    ("1-5 1-9", "log 1: cannot tell which number", "1 1"),
    ("a: ...9 10\nb: ...9", "line 1: ... hides the index", "index 10\na: ...9 10\nb: ...9"),
    ("1 ... 3 | 1", "log 1: ... hides some entries", "1 2 3 | 1"),
    ("(i=1,t=1)...(i=4,t=2)", "log 1: ... hides some entries", "1 1 2 2"),
    ("(i=1,t=1)\n(i=2,t=1)", "line 2: expected index 1", "(i=1,t=1)\n(i=1,t=1)(i=2,t=1)"),
    ("1 | | 1", "log 2: the log is blank", "1 | - | 1"),
    ("1 | 1 |", "log 3: the log is blank", "1 | 1 | -"),
    ("1,1\n1,2\n,", "line 3: the log is blank", "1,1\n1,2\n-"),
    ("1\t1\n1\t2\n\t\n", "line 3: the log is blank", "1\t1\n1\t2\n-"),
    ("S1: 1\nS2:\n1", "line 2: 'S2' has no terms", "S1: 1\nS2: 1"),
    ("1 | 1,,2", "log 2: entry 2 is missing", "1 | 1,1,2"),
    ("1 | - 1", "log 2: entry 1 is missing", "1 | 1 1"),
    ("S1\t1\t1\nS2\t\t1", "line 2: entry 1 is missing", "S1\t1\t1\nS2\t1\t1"),
    ("1,1\n,1", "line 2: entry 1 is missing", "1,1\n1,1"),
    ("S1: 1 1 2\nS2: 1   2", "line 2: there is a gap", "S1: 1 1 2\nS2: 1 1 2"),
    ("    4 5\nS1: 1 2\nS2:   2", "line 3: there is a gap", "    4 5\nS1: 1 2\nS2: 1 2"),
    ("Case 1  Case 2\nS1: 4  4", "line 1: several cases", "S1: 4"),
    ("S1: 4 5     4 4\nS2: 4 6     4 6", "line 1: there is a gap", "S1: 4 5\nS2: 4 6"),
    ("1 1 | 1 2\n1 | 1", "line 1: the line holds more than one log", "1 1\n1"),
    ("S1: 1\nS1: 2", "line 2: there are two logs of 'S1'", "S1: 1\nS2: 2"),
    ("S2: 1\n1", "line 2: there are two logs of 'S2'", "S2: 1\nS1: 1"),
    ("follower 1 1\nfollower 2 1", "may belong to the label", "follower 1: 1\nfollower 2: 1"),
    ("S1: 1\ncommitIndex: 1", "line 2: 'commitIndex' does not name", "S1: 1\n#commitIndex: 1"),
    ("Figure 7\n1\n1", "line 1: expected a term", "# Figure 7\n1\n1"),
    ("index,S1,S2\n1,1,1\n2,1,1", "line 1: ", "S1: 1 1\nS2: 1 1"),
    ("a (leader): 1\nb (leader): 2", "line 2: this is a second leader", "a: 1\nb (leader): 2"),
    ("a (leader, term 0): 1", "the leader has term 0", "a (leader, term 1): 1"),
    ("x" * 25 + ": 1", "cannot use the label", "x" * 24 + ": 1"),
    ("S1: 1 1 (term 3)", "the entries have different forms", "S1: 1 1"),
    ("S1: 1:add 5", "the entries have different forms", "S1: 1"),
    ("S1: 1 x←1 y←2", "a command has no term", "S1: 1 1"),
    ("112 | 11", "with a space before the next, but found 112 at index 1", "1 1 2 | 1 1"),
    ("1 | 1 0", "log 2: expected a term from 1 to 99", "2 | 2 1"),
    ("1 | -1", "found '-1'", "1 | 1"),
    ("1.0 | 1", "found '1.0'", "1 | 1"),
    ("1 ² | 1", "found '²'", "1 2 | 1"),
    ("\x1b[31m | 1", r"found '\x1b'", "1"),
    ("1 | " + "9" * 5000, "log 2: expected a term", "1 | 9"),
    ("1 " * 31, "more than 30 entries", "index 2 | " + "1 " * 30),
]


@pytest.mark.parametrize(
    ("text", "message", "remedied"), REFUSALS, ids=[ascii(refusal[0][:20]) for refusal in REFUSALS]
)
def test_refusal_says_where_and_why_and_its_remedy_works(text, message, remedied):
    with pytest.raises(LogsError, match=re.escape(message)):
        read_logs(text)
    assert read_logs(remedied).logs


@pytest.mark.thorough
def test_random_text_is_rejected_in_printable_words_or_survives_formatting():
    pieces = [*"112 3  ||\n,;/-[]():=#'\"\t\x00\x1b\u200b\ud800²١ſ", "S1", "s2:", "node", "empty"]
    random, read, messages = Random(1), 0, []
    for _ in range(1500):
        text = "".join(random.choices(pieces, k=random.randrange(10)))
        try:
            table = read_logs(text)
        except LogsError as error:
            messages.append(str(error))
        else:
            assert read_logs(format_table(table)) == table
            read += 1
    assert read
    assert all(message.isprintable() for message in messages)


@pytest.mark.parametrize(
    "text",
    [
        "索引: 1 2 3 4\nS1: 1 1 2 2\nS2: 1",
        "节点,1,2,3\nS1,1,1,2\nS2,1,,",
        "索引: 1 2 3\n甲: 1 1 2\n乙: 1",
        "Nr: 10 11\nS1: 1 1 2\nS2: 1",
        "i: 1 2 3\nS1: 1 1 2\nS2: 1",
        "Leader: 1 1 2\n(a): 1\nÍndice: 1 2 3",
    ],
)
def test_indexes_under_an_unknown_heading_are_no_server(text):
    with pytest.raises(LogsError, match="may be the indexes or a log"):
        read_logs(text)


@pytest.mark.parametrize(
    ("row", "meant"),
    [
        ("S1 (crashed): 1", "S1 (down): 1"),
        ("S1 DOWN: 1", "S1 (down): 1"),
        ("S1: 1 (offline)", "S1 (down): 1"),
        ("S1: 1  <- dead", "S1 (down): 1"),
        ("S1 (crashed, leader, term 2): 1", "S1 (leader, term 2, down): 1"),
        ("S1 (never crashed): 1", "1"),
    ],
)
def test_a_mark_says_that_a_server_is_down(row, meant):
    assert format_table(read_logs(row)) == meant
    assert read_logs(meant) == read_logs(row)


def test_a_doubtful_row_on_one_line_stays_a_log_as_links_and_lessons_store_it():
    table = read_logs("old: 2 3 | S2: 1 | S3: -")
    assert table.logs == ((2, 3), (1,), ())
    assert "If it is the indexes" in table.notes[0]


@pytest.mark.parametrize(
    ("text", "index"),
    [
        ("S1: 1:a 1:b 1:c 3:X | S2: 1:a 1:b 1:c 3:Y", 4),
        ("S1: 1 1 1 3:X | S2: 1 1 1 3:Y", 4),
        ("1 | 1 | 1 | 3 k=v\n1 | 1 | 1 | 3 k=v'", 4),
        ("index 10 | S2: (3, x) | S1: (3, x')", 10),
        ("S1: x←1 1 x←2 3 | S2: x←1 1 x←3 3", 2),
        ("S1: 3:put(k1,2) | S2: 3:put(k2,3)", 1),
        ("S1: {term=3, cmd=a} | S2: {term=3, cmd=b}", 1),
    ],
)
def test_different_commands_at_one_index_and_term_are_the_first_note(text, index):
    note = read_logs(text).notes[0]
    assert "Log Matching" in note
    assert f"at index {index} in term 3" in note


@pytest.mark.parametrize(
    "text", ["1:a 2:b | 1:a 3:c", "1:a 1:b | 1 1", "1 x ← 3 | 1:x=3", "(1, 'a') | 1:a"]
)
def test_commands_that_do_not_conflict_get_no_warning(text):
    assert "Log Matching" not in " ".join(read_logs(text).notes)


@pytest.mark.parametrize("sign", [">", "<", ">=", "<=", "≥", "vs", "vs."])
def test_a_comparison_is_two_logs_and_must_stand_alone(sign):
    text = f"1 1 1 3 {sign} 1 1 1 2 2"
    assert read_logs(text).logs == ((1, 1, 1, 3), (1, 1, 1, 2, 2))
    with pytest.raises(LogsError, match="line 1: the line compares logs"):
        read_logs(f"{text}\n{text}")


@pytest.mark.parametrize("text", ["<1 1 2>", "< 1 > < 1 > < 2 >", "S1 > 1 1 2", "1 > 1 > 2"])
def test_angle_brackets_that_compare_nothing_leave_one_log(text):
    assert read_logs(text).logs == ((1, 1, 2),)


def test_commands_without_terms_are_refused_with_a_text_that_works():
    with pytest.raises(LogsError, match="a command has no term") as refusal:
        read_logs("S1: put(k1,1) | put(k1,2)\nS2: put(k1,1) | put(k2,3)")
    corrected = str(refusal.value).split("'")[-2]
    assert read_problem(corrected).logs == ((1, 1), (1, 2))


@pytest.mark.parametrize(
    ("text", "line", "cell"),
    [
        ("S1\t1\t#REF!\t2\nS2\t1", 1, "#REF!"),
        ("S1,1,1\nS2,1,#N/A", 2, "#N/A"),
        ('S1,1,"#DIV/0!",2\nS2,1', 1, "#DIV/0!"),
        ("1 1\n#NAME? 1 2\n1", 2, "#NAME?"),
        ("1 1 #VALUE! | 1 2", 1, "#VALUE!"),
        ("#N/A 1 2", 1, "#N/A"),
        ("# n1: 1 #BEZUG!\n# n2: 1", 1, "#BEZUG!"),
        ("1;#¡REF!\n1;1", 1, "#¡REF!"),
        ("1\t#ODKAZ!\t2\n1", 1, "#ODKAZ!"),
        ("1\t###\t2\n1", 1, "###"),
        ("1\t1\n1\t####", 2, "####"),
    ],
)
def test_an_error_cell_of_a_spreadsheet_is_refused(text, line, cell):
    with pytest.raises(LogsError) as refusal:
        read_problem(text)
    cause = f"line {line}: expected a term, but found the spreadsheet error '{cell}'; "
    assert str(refusal.value).startswith(cause)


@pytest.mark.parametrize(
    "comment", ["#leader", "#TODO!", "#NAMES", "# #REF! was here", "// was #REF!", "### 2 entries"]
)
def test_a_comment_that_resembles_an_error_cell_is_ignored(comment):
    assert read_logs(f"####\n1 1 2 {comment}\n1 1\n-").logs == LOGS
