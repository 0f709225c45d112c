from __future__ import annotations

import typing

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from raft.core.messages import ServerId
from raft.printable import printable
from raft.wire.frames import Consistency
from raftviz.commands import language as cmd
from raftviz.commands.chaos import CHAOS_KINDS, ChaosOff, ChaosOn
from raftviz.commands.clients import Cas, Delete, Get, Put
from raftviz.commands.hosts import Clock, Disk, DiskFault, Flip, Power, Slow
from raftviz.commands.language import TABLE, complete, help_text, is_blank, parse
from raftviz.commands.load import Load, LoadOff, Mix
from raftviz.commands.members import Add, Demote, Promote, Remove, Replace, Transfer
from raftviz.commands.messages import (
    Deliver,
    Drop,
    Duplicate,
    Duplication,
    Hold,
    HoldSent,
    Numbered,
    Release,
    ShowBytes,
    ShowMessages,
)
from raftviz.commands.network import (
    Bandwidth,
    Bridge,
    Cut,
    Delay,
    Heal,
    Isolate,
    Loss,
    Partition,
    Reorder,
    Reset,
    Ring,
    ShowLinks,
    Stall,
)
from raftviz.commands.rules import Break, Mend, rule_names
from raftviz.commands.scripts import Expect, ScriptCommand, Wait
from raftviz.commands.servers import Kill, Pause, Restart, Resume, Stop, Timeout
from raftviz.commands.syntax.reader import (
    MAX_DURATION,
    MAX_LENGTH,
    MAX_RATE,
    MIN_RATE,
    CommandError,
    Selector,
    Servers,
    format_duration,
    read_duration,
)
from raftviz.commands.syntax.spec import CommandSpec, Links, Scope, everywhere
from raftviz.commands.time import (
    MAX_STEPS,
    Advance,
    Due,
    Fire,
    Freeze,
    Rate,
    RunUntil,
    StepCommand,
    StepUntil,
    Thaw,
)
from raftviz.commands.viewer import Help, Quit, Select, ViewerCommand
from raftviz.model.link_rules import CLIENT, MESSAGE_KINDS, Distribution


def ids(*numbers: int) -> Servers:
    return tuple(map(ServerId, numbers))


ALL = Selector.ALL
EVERYWHERE = everywhere()
ONE_WAY = Links(ids(1), ids(2), both_ways=False)

READ: list[tuple[str, cmd.Command]] = [
    ("kill 2", Kill(ids(2))),
    ("  kill   S2  ", Kill(ids(2))),
    ("kill 1 2 3", Kill(ids(1, 2, 3))),
    ("kill 1,2, 3", Kill(ids(1, 2, 3))),
    ("KILL Leader", Kill(Selector.LEADER)),
    ("restart all", Restart(ALL)),
    ("pause candidate", Pause(Selector.CANDIDATE)),
    ("resume followers", Resume(Selector.FOLLOWERS)),
    ("isolate leader", Isolate(Selector.LEADER)),
    ("cut 1 2", Cut(Links(ids(1), ids(2), both_ways=True))),
    ("cut 1 -> 2", Cut(Links(ids(1), ids(2), both_ways=False))),
    ("cut 1→2", Cut(Links(ids(1), ids(2), both_ways=False))),
    ("cut leader -> 1 2", Cut(Links(Selector.LEADER, ids(1, 2), both_ways=False))),
    ("cut 1,2 3,4", Cut(Links(ids(1, 2), ids(3, 4), both_ways=True))),
    ("cut 1 2 # not -> this", Cut(Links(ids(1), ids(2), both_ways=True))),
    ("heal", Heal(Links(ALL, ALL, both_ways=True))),
    ("heal all", Heal(Links(ALL, ALL, both_ways=True))),
    ("heal 3", Heal(Links(ids(3), ALL, both_ways=True))),
    ("heal 1 2", Heal(Links(ids(1), ids(2), both_ways=True))),
    ("heal 1 -> 2", Heal(Links(ids(1), ids(2), both_ways=False))),
    ("partition 1 2 | 3 4 5", Partition((ids(1, 2), ids(3, 4, 5)))),
    ("partition 1,2|3", Partition((ids(1, 2), ids(3)))),
    ("partition leader | followers", Partition((Selector.LEADER, Selector.FOLLOWERS))),
    ("partition 4", Partition((ids(4),))),
    ("delay 20ms", Delay(EVERYWHERE, 0.020)),
    ("delay 1.5s", Delay(EVERYWHERE, 1.5)),
    ("delay 0.1ms", Delay(EVERYWHERE, 0.0001)),
    ("delay 1 2 200ms", Delay(Links(ids(1), ids(2), True), 0.2)),
    ("delay all 20ms ±5ms", Delay(EVERYWHERE, 0.020, 0.005)),
    ("delay 1->2 200ms +-50ms normal", Delay(ONE_WAY, 0.2, 0.05, Distribution.NORMAL)),
    (
        "delay AppendEntries 1 -> 2 0s +/- 50ms exponential",
        Delay(Links(ids(1), ids(2), False, "AppendEntries"), 0.0, 0.05, Distribution.EXPONENTIAL),
    ),
    ("loss all 10%", Loss(EVERYWHERE, 0.1)),
    ("loss 1 -> 2 12.5%", Loss(ONE_WAY, 0.125)),
    ("loss 3 100%", Loss(Links(ids(3), ALL, True), 1.0)),
    ("loss leader 1%", Loss(Links(Selector.LEADER, ALL, True), 0.01)),
    ("loss requestvote 10%", Loss(everywhere("RequestVote"), 0.1)),
    (
        "loss appendentries 2 -> 3,4 50%",
        Loss(Links(ids(2), ids(3, 4), False, "AppendEntries"), 0.5),
    ),
    ("reorder 1 -> 2 5%", Reorder(ONE_WAY, 0.05)),
    ("duplicate 1 -> 2 10%", Duplication(ONE_WAY, 0.1)),
    ("duplicate 1 -> 2", Duplicate(ONE_WAY)),
    ("duplicate #12", Duplicate(Numbered((12,)))),
    ("bandwidth 1 -> 2 10kB/s", Bandwidth(ONE_WAY, 10_000.0)),
    ("bandwidth 1 -> 2 1.5mb/s", Bandwidth(ONE_WAY, 1_500_000.0)),
    ("bandwidth all unlimited", Bandwidth(EVERYWHERE, 0.0)),
    ("stall 1 -> 2", Stall(ONE_WAY)),
    ("reset 1 -> 2", Reset(ONE_WAY)),
    ("cut client 1", Cut(Links((CLIENT,), ids(1), True))),
    ("cut client -> 1-3", Cut(Links((CLIENT,), ids(1, 2, 3), False))),
    ("cut 1,client 2", Cut(Links((ServerId(1), CLIENT), ids(2), True))),
    ("heal client", Heal(Links((CLIENT,), ALL, True))),
    ("heal AppendEntries", Heal(everywhere("AppendEntries"))),
    ("kill 1-3", Kill(ids(1, 2, 3))),
    ("kill S2-S3, 7", Kill(ids(2, 3, 7))),
    ("partition client 1 | 2-5", Partition(((CLIENT, ServerId(1)), ids(2, 3, 4, 5)))),
    ("ring", Ring(ALL)),
    ("ring 1 3 2", Ring(ids(1, 3, 2))),
    ("bridge 3 between 1 2 | 4 5", Bridge(ids(3), ids(1, 2), ids(4, 5))),
    ("links", ShowLinks()),
    ("messages", ShowMessages()),
    ("bytes #12", ShowBytes(Numbered((12,)))),
    ("deliver #12 #3", Deliver(Numbered((12, 3)))),
    ("drop #12", Drop(Numbered((12,)))),
    ("drop RequestVote 1 -> 2", Drop(Links(ids(1), ids(2), False, "RequestVote"))),
    ("hold #1,#2", Hold(Numbered((1, 2)))),
    ("hold sent AppendEntries 1 -> 2", HoldSent(Links(ids(1), ids(2), False, "AppendEntries"))),
    ("hold 'append_entries' 1 2", Hold(Links(ids(1), ids(2), True, "AppendEntries"))),
    ('hold "it\'s -> {x}" 1 2', Hold(Links(ids(1), ids(2), True, "it's -> {x}"))),
    ("hold AppendEntries 1 2", Hold(Links(ids(1), ids(2), True, "AppendEntries"))),
    ("release all", Release(EVERYWHERE)),
    ("release leader -> 2", Release(Links(Selector.LEADER, ids(2), False))),
    ("step message", StepCommand(1, Due.MESSAGE)),
    ("step timer 3", StepCommand(3, Due.TIMER)),
    ("step event", StepCommand(1, Due.EVENT)),
    ("step server 3", StepCommand(servers=ids(3))),
    ("step server leader message 2", StepCommand(2, Due.MESSAGE, Selector.LEADER)),
    ("step until leader != 0  # and no further", StepUntil("leader != 0")),
    ("advance 50ms", Advance(0.05)),
    ("run until leader != 0", RunUntil("leader != 0", 30.0)),
    ("run until leader != 0 within 2s", RunUntil("leader != 0", 2.0)),
    ("fire leader", Fire(Selector.LEADER)),
    ("rate 1/1000", Rate(1 / 1000)),
    ("put x 1", Put(b"x", b"1", None)),
    ("put x 1 @2", Put(b"x", b"1", ids(2))),
    ("put x 1 @leader", Put(b"x", b"1", Selector.LEADER)),
    ("put once once once", Put(b"once", b"once", once=True)),
    ("put 'a b' \"it's\"", Put(b"a b", b"it's", None)),
    ("put x '@2'", Put(b"x", b"@2", None)),
    ("put x ''", Put(b"x", b"", None)),
    ("put #1 #2", Put(b"#1", b"#2", None)),
    (r"put 'a\x00\xff' '\\\'\n'", Put(b"a\x00\xff", b"\\'\n", None)),
    ("put clé 値", Put("clé".encode(), "値".encode(), None)),
    ("put a->b c,d|e", Put(b"a->b", b"c,d|e", None)),
    ("put x=5", Put(b"x", b"5")),
    ("put x=5 @2  # as shown", Put(b"x", b"5", ids(2))),
    ('put x=""', Put(b"x", b"")),
    ("put a=b c", Put(b"a=b", b"c")),
    ("put a=b '@2'", Put(b"a=b", b"@2")),
    ("cas x=2 if 1", Cas(b"x=2", b"if", b"1")),
    ("cas x=2 'if' 1", Cas(b"x=2", b"if", b"1")),
    ("del y", Delete(b"y", None)),
    ("cut S2 ↔ S4", Cut(Links(ids(2), ids(4), True))),
    ("heal 2<->4", Heal(Links(ids(2), ids(4), True))),
    ("loss S2 ◄► S4 50 %", Loss(Links(ids(2), ids(4), True), 0.5)),
    ("cut S1►S2", Cut(ONE_WAY)),
    ("rate ×1/20", Rate(1 / 20)),
    ("get x", Get(b"x", None)),
    ("get x @s3", Get(b"x", ids(3))),
    ("get x lease", Get(b"x", None, Consistency.LEASE)),
    ("get x stale @3", Get(b"x", ids(3), Consistency.STALE)),
    ("delete x", Delete(b"x", None)),
    ("timeout 3", Timeout(ids(3))),
    ("time out 3", Timeout(ids(3))),
    ("Time  Out 3", Timeout(ids(3))),
    ("stop leader", Stop(Selector.LEADER)),
    ("power 1,2", Power(ids(1, 2))),
    ("disk 3 slow 50ms", Disk(ids(3), Slow(0.05))),
    ("disk 3 4 FULL", Disk(ids(3, 4), DiskFault.FULL)),
    ("disk leader failsync", Disk(Selector.LEADER, DiskFault.FAIL_SYNC)),
    ("disk all ok", Disk(ALL, DiskFault.NONE)),
    ("disk 3 flip log", Disk(ids(3), Flip("log", None))),
    ("disk 3 flip vote #120", Disk(ids(3), Flip("vote", 120))),
    ("clock 3 x1.5", Clock(ids(3), 1.5)),
    ("clock 3 4 ×1/2", Clock(ids(3, 4), 0.5)),
    ("clock all ok", Clock(ALL, 1.0)),
    ("break vote-twice", Break("vote-twice", ALL)),
    ("break vote_twice in 2 3", Break("vote-twice", ids(2, 3))),
    ("break fsync-skipped in leader", Break("fsync-skipped", Selector.LEADER)),
    ("mend", Mend(None, ALL)),
    ("mend in 2", Mend(None, ids(2))),
    ("mend vote-twice in 2", Mend("vote-twice", ids(2))),
    ("add 6", Add(6)),
    ("add s6 as learner", Add(6, learner=True)),
    ("promote 6", Promote(ids(6))),
    ("demote leader", Demote(Selector.LEADER)),
    ("remove 3", Remove(ids(3))),
    ("remove leader by force", Remove(Selector.LEADER, force=True)),
    ("replace 3 6", Replace(ids(3), 6)),
    ("replace leader 6", Replace(Selector.LEADER, 6)),
    ("transfer 4", Transfer(ids(4))),
    ("load 200/s", Load(rate=200.0)),
    ("load 0.5/s put 100%", Load(rate=0.5, mix=Mix(100, 0, 0))),
    ("load 8 clients", Load(clients=8)),
    ("load 1 client", Load(clients=1)),
    (
        "load 8 clients sessions 5 put 40% get 50% delete 10% keys 3",
        Load(clients=8, mix=Mix(40, 50, 10), keys=3, sessions=5),
    ),
    ("load off", LoadOff()),
    ("chaos on", ChaosOn()),
    (
        "chaos on seed 7 kinds kill, cut disk every 500ms",
        ChaosOn(7, ("kill", "cut", "disk"), 0.5),
    ),
    ("chaos off", ChaosOff()),
    ("rate 1/20", Rate(1 / 20)),
    ("rate 0.5", Rate(0.5)),
    ("rate 2", Rate(2.0)),
    ("rate 0", Rate(0.0)),
    ("freeze", Freeze()),
    ("thaw", Thaw()),
    ("step", StepCommand(1)),
    ("step 5", StepCommand(5)),
    ("select 2", Select(ids(2))),
    ("select leader", Select(Selector.LEADER)),
    ("help", Help("")),
    ("help cut", Help("cut")),
    ("? cut", Help("cut")),
    ("quit", Quit()),
    ("exit", Quit()),
    ("wait 2s", Wait(2.0)),
    ("wait 200ms  # a breath", Wait(0.2)),
    ("wait leader != 0", Expect("leader != 0", 30.0)),
    ("wait leader != 0 within 5s", Expect("leader != 0", 5.0)),
    ("expect leader", Expect("leader", 0.0)),
    ("expect s1.kv.x == 'a within 1s' within 2s", Expect("s1.kv.x == 'a within 1s'", 2.0)),
    ('expect s1.kv["#"] == "# no" # but this', Expect('s1.kv["#"] == "# no"', 0.0)),
    ("expect 2 == 2", Expect("2 == 2", 0.0)),
]


@pytest.mark.parametrize(("text", "command"), READ)
def test_reads(text: str, command: cmd.Command) -> None:
    assert parse(text) == command
    assert parse(str(command)) == command
    assert cmd.verb(command) == str(command).split()[0]


WRONG = [
    ("", 1, "a command", "the end", "help"),
    ("# only a comment", 17, "a command", "the end", "help"),
    ("kil 2", 1, "a command", '"kil"', "kill 2"),
    ("  partitoin 1 | 2", 3, "a command", '"partitoin"', "partition 1 | 2"),
    ("zzz yy", 1, "a command", '"zzz"', "help"),
    ("kill", 5, "a server", "the end", "help kill"),
    ("kill leadr", 6, "a server", '"leadr"', "kill leader"),
    ("kill 0", 6, "a server", '"0"', "help kill"),
    ("kill leader 2", 13, "the end", '"2"', "help kill"),
    ("kill 2 leader", 8, "the number of a server", '"leader"', "help kill"),
    ("kill 2,", 8, "the number of a server", "the end", "kill 2"),
    ("cut 1", 6, "a server", "the end", "isolate 1"),
    ("cut 1 2 3", 9, "the end", '"3"', "cut 1 2,3"),
    ("cut 1 -> 1", 10, "another server", '"1"', "help cut"),
    ("partition 1 2 | 2 3", 17, "servers that are in no other group", '"2"', None),
    ("partition 1 1 | 2", 13, "a server that is not already listed", '"1"', None),
    ("drop", 5, "messages (#12), or a link (2 -> 3)", "the end", "drop #12"),
    ("kill 1-3 2", 10, "a server that is not already listed", '"2"', "kill 1 2 3"),
    ("partition 1 |", 14, "a server", "the end", "partition 1"),
    ("delay 20", 7, "a duration with its unit", '"20"', "delay 20ms"),
    ("delay 2h", 7, "a duration with its unit", '"2h"', "delay 200ms"),
    ("delay 3601s", 7, "a duration with its unit", '"3601s"', "help delay"),
    ("delay 1 2", 10, "a duration", "the end", "delay 1 2 200ms"),
    ("delay 1 2 20ms 5ms", 16, "the end", '"5ms"', "delay 1 2 20ms"),
    ("delay 1 2 20ms ±5ms norml", 21, "uniform, normal", '"norml"', "delay 1 2 20ms ±5ms normal"),
    ("loss 1 2 10", 10, "a percentage", '"10"', "loss 1 2 10%"),
    ("loss 1 2 101%", 10, "a percentage", '"101%"', None),
    ("loss 1 -> 2 x", 13, "a percentage", '"x"', None),
    ("loss AppendEntry 1 2 10%", 6, "a server", '"AppendEntry"', None),
    ("bandwidth 1 2 10", 15, "bytes per second", '"10"', None),
    ("reset AppendEntries 1 2", 7, "a link", '"AppendEntries"', None),
    ("kill client", 6, "a server", '"client"', "help kill"),
    ("kill 3-1", 6, "a server", '"3-1"', "help kill"),
    ("kill 1-9999", 6, "a server", '"1-9999"', "kill 1 9999"),
    ("bridge 3 1 2 | 4 5", 10, "between", '"1"', None),
    ("bridge 3 between 1 2", 18, "two other sides", '"1"', None),
    ("bridge 3 between 1 3 | 4", 18, "two other sides", '"1"', None),
    ("drop #12 13", 10, "the number of a message", '"13"', "help drop"),
    ("step mesage", 6, "a number of steps", '"mesage"', "step message"),
    ("step server", 12, "a server", "the end", None),
    ("run leader != 0", 5, "until", '"leader"', None),
    ("run until leader within", 24, "a duration", "the end", None),
    ("rate 1/1001", 6, "a rate", '"1/1001"', "help rate"),
    ("put x", 6, "a value", "the end", "put x 1"),
    ("put x a b", 7, "one value (in quotes", '"a"', "put x 'a b'"),
    ("put x 山\u3000田", 7, "one value (in quotes", '"山"', "put x '山\u3000田'"),
    ("put x Ａ Ｂ", 7, "one value (in quotes", '"Ａ"', "put x 'Ａ Ｂ'"),
    ("set x '山\u3000田'", 1, "a command", '"set"', "put x '山\u3000田'"),
    ("put x 1 once @2", 14, "via, because a session", '"@2"', "put x 1 once via 2"),
    ("put x 'a", 7, "a closing '", '"\'a"', "help put"),
    ("put 'a'b 1", 8, "a space after the closing quote", '"b"', "help put"),
    ("get @2", 5, "a key (in quotes if it begins with @)", '"@2"', "help get"),
    ("get x @followers", 8, "one server", '"followers"', "help get"),
    ("get x @leadr", 8, "one server", '"leadr"', "get x @leader"),
    ("rate 1/0", 6, "a rate", '"1/0"', "help rate"),
    ("rate 11", 6, "a rate", '"11"', "help rate"),
    ("step 0", 6, "a whole number from 1 to 1000", '"0"', "step"),
    ("disk 3", 7, "slow or full or", "the end", "help disk"),
    ("disk 3 ful", 8, "slow, full, failsync", '"ful"', "disk 3 full"),
    ("disk 3 slow", 12, "a duration", "the end", "disk 3 slow 200ms"),
    ("disk 3 flip votes", 13, "log, vote or snapshot", '"votes"', "disk 3 flip vote"),
    ("disk 3 flip log 12", 17, "a byte offset", '"12"', "help disk"),
    ("clock 3", 8, "ok, or a clock speed", "the end", "clock 3 x2"),
    ("clock 3 x11", 9, "ok, or a clock speed", '"x11"', "help clock"),
    ("break vote-twise in 2", 7, "a rule", '"vote-twise"', "break vote-twice in 2"),
    ("break vote-twice on 2", 18, "the end", '"on"', "help break"),
    ("add leader", 5, "the number of a new server", '"leader"', "help add"),
    ("add 6 as voter", 10, "learner", '"voter"', "help add"),
    ("replace 3", 10, "one server", "the end", "help replace"),
    ("remove followers", 8, "one server", '"followers"', "help remove"),
    ("load 9", 7, "clients", "the end", "load 9/s"),
    ("load 0/s", 6, "a load", '"0/s"', "help load"),
    ("load 5001/s", 6, "a load", '"5001/s"', "help load"),
    ("load 9/s put 60%", 10, "percentages that add up to 100%", '"put"', "load 9/s"),
    ("load 9/s put 101%", 14, "a percentage", '"101%"', "help load"),
    ("load 9/s key 3", 10, "put, get or delete", '"key"', "load 9/s keys 3"),
    ("chaos", 6, "on or off", "the end", "chaos on"),
    ("chaos on kinds rain", 16, "kinds of faults", '"rain"', None),
    ("chaos on every 1ms", 16, "a duration of 10ms or more", '"1ms"', None),
    ("freeze now", 8, "the end", '"now"', "freeze"),
    ("select followers", 8, "one server", '"followers"', "help select"),
    ("wait 2", 6, "a duration with its unit", '"2"', "help wait"),
    ("expect", 7, "a condition", "the end", None),
    ("expect within 5s", 8, "a condition", '"within"', None),
    ("expect leader within", 21, "a duration with its unit", "the end", None),
    ("expect leader within 5", 22, "a duration with its unit", '"5"', None),
    ("put " + "x" * MAX_LENGTH, MAX_LENGTH + 1, "at most 2000 characters", '"xxx', "put x 1"),
]


@pytest.mark.parametrize(("text", "column", "expected", "found", "nearest"), WRONG)
def test_says_what_is_wrong_and_what_would_be_right(
    text: str, column: int, expected: str, found: str, nearest: str | None
) -> None:
    with pytest.raises(CommandError) as caught:
        parse(text)
    error = caught.value
    assert (error.text, error.column) == (text, column)
    assert error.expected.startswith(expected)
    assert found in error.reason
    if nearest is not None:
        assert error.nearest == nearest
    parse(error.nearest)
    assert str(error).startswith(f"column {column}: expected ")
    assert error.nearest in str(error)


def test_an_error_escapes_control_characters() -> None:
    with pytest.raises(CommandError) as caught:
        parse("kill \x1b]0;title\x07")
    assert str(caught.value) == printable(str(caught.value))


@pytest.mark.thorough
@given(
    st.text(max_size=40)
    | st.sampled_from([text for text, _ in READ]).flatmap(
        lambda text: st.integers(0, len(text)).flatmap(
            lambda place: st.text(max_size=3).map(
                lambda more: text[:place] + more + text[place + 1 :]
            )
        )
    )
)
def test_any_text_is_a_command_or_gets_a_right_one_suggested(text: str) -> None:
    command, error = outcome(text)
    if error is not None:
        assert 1 <= error.column <= len(text) + 1
        parse(error.nearest)
    else:
        assert command is not None
        assert parse(str(command)) == command


def outcome(text: str) -> tuple[cmd.Command | None, CommandError | None]:
    try:
        return parse(text), None
    except CommandError as error:
        return None, error


numbers = st.integers(1, 9).map(ServerId)
groups = st.lists(numbers, min_size=1, max_size=5, unique=True).map(tuple)
servers = groups | st.sampled_from(Selector)
some_server = numbers.map(lambda n: (n,)) | st.sampled_from([Selector.LEADER, Selector.CANDIDATE])
one_server = st.none() | some_server
keys = st.binary(max_size=12) | st.text(max_size=12).map(str.encode)
durations = st.floats(0, MAX_DURATION).filter(lambda s: s == 0 or s > 1e-9)
ends = servers | groups.map(lambda group: (CLIENT, *group)) | st.just((CLIENT,))
links = st.builds(Links, ends, ends, st.booleans(), st.sampled_from(["", *MESSAGE_KINDS])).filter(
    lambda link: link.a != link.b or isinstance(link.a, Selector) or len(link.a) > 1
)
plain_links = links.filter(lambda link: not link.kind)
one_kind = links | st.sampled_from(MESSAGE_KINDS).map(everywhere)
messages = one_kind | st.lists(st.integers(0, 10**15 - 1), min_size=1, unique=True, max_size=9).map(
    lambda numbers: Numbered(tuple(numbers))
)
shares = st.integers(0, 10_000).map(lambda n: n / 10_000)
partitions = st.permutations(range(1, 8)).flatmap(
    lambda order: st.integers(1, 6).map(
        lambda cut: (tuple(map(ServerId, order[:cut])), tuple(map(ServerId, order[cut:])))
    )
)
mixes = st.tuples(st.integers(0, 100), st.integers(0, 100)).map(
    lambda cuts: Mix(min(cuts), max(cuts) - min(cuts), 100 - max(cuts))
)
disk_faults = st.one_of(
    st.sampled_from(DiskFault),
    durations.map(Slow),
    st.builds(
        Flip,
        st.sampled_from(["log", "vote", "snapshot"]),
        st.none() | st.integers(0, 10**9 - 1),
    ),
)
any_command = st.one_of(
    *(
        servers.map(kind)
        for kind in (
            *(Kill, Stop, Restart, Pause, Resume, Isolate, Timeout),
            *(Power, Fire),
        )
    ),
    st.builds(Disk, servers, disk_faults),
    st.builds(Clock, servers, st.floats(0.1, 10.0)),
    st.builds(Break, st.sampled_from(rule_names()), servers),
    st.builds(Mend, st.none() | st.sampled_from(rule_names()), servers),
    *(links.map(kind) for kind in (Cut, Stall, Heal)),
    plain_links.map(Reset),
    *(st.builds(kind, one_kind, shares) for kind in (Loss, Reorder, Duplication)),
    st.builds(Bandwidth, one_kind, st.just(0.0) | st.floats(1e-3, 1e8)),
    st.builds(Delay, one_kind | st.just(EVERYWHERE), durations),
    st.builds(
        Delay,
        one_kind | st.just(EVERYWHERE),
        durations,
        durations.filter(bool),
        st.sampled_from(Distribution),
    ),
    *(messages.map(kind) for kind in (Deliver, Drop, Duplicate, Hold, Release)),
    groups.map(Ring),
    st.builds(
        StepCommand,
        st.integers(1, MAX_STEPS),
        st.sampled_from(Due),
        st.none() | servers,
    ),
    durations.map(Advance),
    st.builds(RunUntil, st.sampled_from(["leader != 0", "s1.kv['within'] == '#'"]), durations),
    partitions.map(Partition),
    st.builds(Add, numbers, st.booleans()),
    *(st.builds(kind, some_server, st.booleans()) for kind in (Promote, Demote, Remove)),
    some_server.map(Transfer),
    st.builds(Replace, some_server, numbers),
    st.builds(
        Load,
        rate=st.floats(0.001, 5000.0).map(lambda rate: round(rate, 3)),
        mix=mixes,
        keys=st.integers(1, 10_000),
        sessions=st.integers(0, 50),
    ),
    st.builds(Load, clients=st.integers(1, 500), mix=mixes),
    st.builds(
        ChaosOn,
        st.none() | st.integers(1, 999_999_999),
        st.lists(st.sampled_from(CHAOS_KINDS), unique=True).map(tuple),
        st.floats(0.01, MAX_DURATION),
    ),
    st.builds(Put, keys, keys, one_server),
    st.builds(Put, keys, keys, once=st.just(True)),
    st.builds(Get, keys, one_server, st.sampled_from(Consistency)),
    st.builds(Delete, keys, one_server),
    (st.just(0.0) | st.floats(MIN_RATE, MAX_RATE)).map(Rate),
    st.integers(1, 1000).map(lambda n: Rate(1 / n)),
    st.integers(1, MAX_STEPS).map(StepCommand),
    some_server.map(Select),
    st.sampled_from([Freeze(), Thaw(), Quit(), Help(""), Help("cut")]),
    durations.map(Wait),
    st.builds(Expect, st.sampled_from(["leader != 0", "s1.kv['within'] == '#'"]), durations),
)


@pytest.mark.thorough
@given(any_command)
@example(Cut(everywhere()))
@example(Stall(everywhere("AppendEntries")))
def test_a_formatted_command_parses_back_to_itself(command: cmd.Command) -> None:
    text = str(command)
    assert parse(text) == command
    assert printable(text) == text


@given(st.decimals(0, 3600, places=6, allow_nan=False), st.sampled_from(["ms", "s"]))
def test_a_duration_is_read_exactly(number: object, unit: str) -> None:
    seconds = read_duration(f"{number}{unit}")
    assert seconds is not None
    assert seconds == pytest.approx(float(str(number)) * (1e-3 if unit == "ms" else 1), rel=1e-12)
    assert read_duration(format_duration(seconds)) == seconds


def test_the_table_is_the_whole_language() -> None:
    kinds = set(typing.get_args(cmd.Command))
    written = {type(parse(example)) for spec in TABLE for example in spec.examples}
    assert written == kinds
    assert len({spec.name for spec in TABLE}) == len(TABLE)


@pytest.mark.parametrize("spec", TABLE, ids=lambda spec: spec.name)
def test_every_example_is_right_and_explained(spec: CommandSpec) -> None:
    assert spec.example.split()[0] == spec.name
    for text in spec.examples:
        assert parse(str(parse(text))) == parse(text)
        assert text in help_text(spec.name)
    for name in (spec.name, *spec.aliases):
        assert spec.example in help_text(name)
    assert spec.syntax in help_text()
    for alias in spec.aliases:
        assert parse(spec.example.replace(spec.name, alias)) == parse(spec.example)


@pytest.mark.parametrize(
    ("scope", "kinds"),
    [
        (Scope.LAB, cmd.LabCommand),
        (Scope.VIEWER, ViewerCommand),
        (Scope.SCRIPT, ScriptCommand),
    ],
)
def test_each_command_has_a_scope(scope: Scope, kinds: object) -> None:
    for spec in TABLE:
        assert isinstance(parse(spec.example), typing.get_args(kinds)) == (spec.scope is scope)


def test_help_on_a_wrong_word_names_the_nearest() -> None:
    assert "did you mean partition?" in help_text("partiton")
    assert "help lists all" in help_text("xyzzy")
    assert "voted_for" in help_text("conditions")
    assert "KIND is one of RequestVote, " in help_text("hold")
    assert "kinds: kill, power, " in help_text("chaos")


@pytest.mark.parametrize(
    ("text", "longer"),
    [
        ("ki", "kill"),
        ("k", "kill"),
        ("KI", "KIll"),
        ("kill ", "kill 1"),
        ("kill l", "kill leader"),
        ("kill 1,", "kill 1,2"),
        ("cut 1 -> ", "cut 1 -> 2"),
        ("cut 1->", "cut 1->2"),
        ("partition 1 2 |", "partition 1 2 |3"),
        ("delay ", "delay 20ms"),
        ("cut cl", "cut client"),
        ("loss app", "loss appendEntries"),
        ("loss 1 2 1", "loss 1 2 10%"),
        ("bridge 3 b", "bridge 3 between"),
        ("drop ", "drop #12"),
        ("hold #", "hold #12"),
        ("hold Req", "hold RequestVote"),
        ("step m", "step message"),
        ("step until lead", "step until leader"),
        ("run u", "run until"),
        ("run until s1.r", "run until s1.role"),
        ("rate 1/", "rate 1/20"),
        ("put x 1 @", "put x 1 @leader"),
        ("get x @", "get x @2"),
        ("help par", "help partition"),
        ("help con", "help conditions"),
        ("lesson el", "lesson elections"),
        ("expect lead", "expect leader"),
        ("expect s2.vo", "expect s2.voted_for"),
        ("wait last.out", "wait last.outcome"),
        ("wait leader != 0 && s1.r", "wait leader != 0 && s1.role"),
        ("fork now with broken vote-t", "fork now with broken vote-twice"),
    ],
)
def test_completes(text: str, longer: str) -> None:
    assert longer in complete(text, messages=[12], lessons=lambda: ["elections"])


def test_completes_with_the_servers_there_are() -> None:
    assert "kill 7" in complete("kill ", [ServerId(7)])
    assert "kill 1" not in complete("kill ", [ServerId(7)])
    assert "expect s7" in complete("expect s", [ServerId(7)])
    for finished in ("term == 1", "term == 1s", "(term > 1)", "s7.log[0]", "s7.role == 'leader'"):
        assert complete(f"expect {finished}", [ServerId(7)]) == []


@pytest.mark.parametrize("text", ["kill", "thaw ", "nonsense ", 'expect "lead', "put x 1"])
def test_completes_nothing_where_no_word_fits(text: str) -> None:
    assert complete(text) == []


@given(st.sampled_from([text for text, _ in READ]), st.integers(0, 12))
def test_a_completion_extends_the_typed_text(text: str, length: int) -> None:
    begun = text[:length]
    assert all(longer.startswith(begun) and longer != begun for longer in complete(begun))


@pytest.mark.parametrize("verb", ["partition", "reset"])
def test_no_message_kind_is_suggested_where_none_is_valid(verb):
    words = {longer.split()[-1] for longer in complete(f"{verb} ")}
    assert words >= {"1", "leader", "client"}
    assert words.isdisjoint(MESSAGE_KINDS)


def test_blank_lines() -> None:
    assert all(map(is_blank, ["", "  ", "\t", "# x", "  #x"]))
    assert not is_blank("put #1 x")


def test_a_server_is_suggested_only_after_the_key_and_the_value():
    assert complete("put ") == complete("put x ") == complete("get ") == []
    assert complete("put x 1 ")[0] == "put x 1 @leader"
    assert complete("get x @l") == ["get x @leader"]


def test_begin_keeps_every_rule_that_it_is_told_to_break() -> None:
    text = "begin broken vote-twice broken log-not-compared"
    assert str(parse(text)) == text
