"""Seven lists classify the commands, each with a default. A row states each command's answers."""

import pytest

from raftviz.commands.availability import refusal
from raftviz.commands.language import TABLE, parse, verb
from raftviz.commands.pending import _VERBS_OF_CHANGES
from raftviz.commands.viewer import ViewerCommand
from raftviz.lesson.referee.effects import as_action
from raftviz.model.capabilities import BUILT_IN, MAELSTROM, OWN_MACHINE, capabilities
from raftviz.recording.changes import is_change
from raftviz.share.commands import ALLOWED
from raftviz.tui.actions.command_order import _CHANGE_OF_FAULTS
from raftviz.tui.state.forecast import Forecast, forecast_of

QUESTIONS = {
    "move": "Does a lesson count it as a move? (_PASSIVE in raftviz/lesson/referee/effects.py)",
    "undo": "Does undo take it back? (is_change in raftviz/recording/changes.py)",
    "guest": "May a guest of a shared screen send it? (ALLOWED in raftviz/share/commands.py)",
    "faults": "Does it change the active faults, so that `faults off` must wait for its answer? "
    "(_CHANGE_OF_FAULTS in raftviz/tui/actions/command_order.py)",
    "pending": "In frozen time, does a second CommandGiven report its outcome later? "
    "(_VERBS_OF_CHANGES in raftviz/commands/pending.py)",
    "room": "Does a lesson's picture reserve room for entries, servers or sides that it adds? "
    "(forecast_of in raftviz/tui/state/forecast.py)",
    "refused": "Which of the LABS refuse it? (refusal in raftviz/commands/availability.py)",
}
"""For each column, its question and the code that answers it."""

LABS = {
    "built-in": BUILT_IN,
    "machine": OWN_MACHINE,
    "program": MAELSTROM,
    "real-time": capabilities(maelstrom=True, real_time=True),
}
"""The usual lab, that of ``--machine``, and those of a program in lockstep and in real time."""

ANSWERS = """
class          move  undo  guest  faults  pending  room  refused
Kill           yes   yes   yes    yes     no       no    none
Stop           yes   yes   yes    yes     yes      no    none
Restart        yes   yes   yes    yes     no       no    none
Pause          yes   yes   yes    yes     no       no    none
Resume         yes   yes   yes    yes     no       no    none
Timeout        yes   yes   yes    no      no       no    real-time
Snapshot       yes   yes   yes    no      yes      no    program,real-time
Preempt        yes   yes   yes    no      no       no    built-in,machine
Probe          yes   yes   yes    no      no       no    program,real-time
ShowStatus     no    no    no     no      no       no    none
Power          yes   yes   no     yes     no       no    program,real-time
Disk           yes   yes   no     yes     no       no    program,real-time
Clock          yes   yes   no     yes     no       no    real-time
Break          yes   yes   no     yes     no       no    program,real-time
Mend           yes   yes   no     yes     no       no    program,real-time
Add            yes   yes   no     no      yes      yes   program,real-time
Promote        yes   yes   no     no      yes      yes   program,real-time
Demote         yes   yes   no     no      yes      yes   program,real-time
Remove         yes   yes   no     no      yes      yes   program,real-time
Replace        yes   yes   no     no      yes      yes   program,real-time
Members        yes   yes   no     no      yes      yes   program,real-time
Transfer       yes   yes   no     no      yes      no    program,real-time
Cut            yes   yes   yes    yes     no       no    none
Stall          yes   yes   yes    yes     no       no    none
Reset          yes   yes   yes    yes     no       no    none
Heal           yes   yes   yes    yes     no       no    none
Partition      yes   yes   yes    yes     no       yes   none
Isolate        yes   yes   yes    yes     no       yes   none
Ring           yes   yes   yes    yes     no       no    none
Bridge         yes   yes   yes    yes     no       no    none
Delay          yes   yes   yes    yes     no       no    none
Loss           yes   yes   yes    yes     no       no    none
Reorder        yes   yes   yes    yes     no       no    none
Bandwidth      yes   yes   yes    yes     no       no    none
ShowLinks      no    no    yes    yes     no       no    none
Deliver        yes   yes   yes    no      no       no    none
Drop           yes   yes   yes    no      no       no    none
Duplicate      yes   yes   yes    no      no       no    none
Duplication    yes   yes   yes    yes     no       no    none
Hold           yes   yes   yes    yes     no       no    none
HoldSent       yes   yes   yes    yes     no       no    none
Release        yes   yes   yes    yes     no       no    none
ShowMessages   no    no    yes    no      no       no    none
ShowBytes      no    no    yes    no      no       no    none
Put            yes   yes   yes    no      no       yes   machine
Get            yes   no    yes    no      no       no    machine
Delete         yes   yes   yes    no      no       yes   machine,program,real-time
Cas            yes   yes   yes    no      no       yes   machine
ProposeText    yes   yes   no     no      no       yes   built-in,program,real-time
QueryText      yes   no    no     no      no       no    built-in,program,real-time
Load           yes   yes   no     no      no       no    machine
LoadOff        yes   yes   no     no      no       no    none
ChaosOn        yes   yes   no     yes     no       no    none
ChaosOff       yes   yes   no     yes     no       no    none
Rate           no    no    no     no      no       no    real-time
Freeze         no    no    no     no      no       no    real-time
FreezeAt       no    no    no     no      no       no    real-time
Thaw           no    no    no     no      no       no    real-time
StepCommand    no    no    no     no      no       no    real-time
StepUntil      no    no    no     no      no       no    real-time
Advance        no    no    no     no      no       no    real-time
RunUntil       no    no    no     no      no       no    real-time
Fire           yes   yes   no     no      no       no    real-time
Begin          yes   yes   no     yes     no       no    none
Fork           no    yes   no     yes     no       no    real-time
ForkOff        no    yes   no     no      no       no    none
Teach          no    yes   no     no      no       no    none
Back           no    no    no     no      no       no    none
Live           no    no    no     no      no       no    none
UndoLast       no    no    no     no      no       no    real-time
ListFaults     no    no    no     no      no       no    none
RemoveFaults   no    no    no     no      no       no    none
Compare        no    no    no     no      no       no    none
Save           no    no    no     no      no       no    none
Select         no    no    no     no      no       no    none
Find           no    no    no     no      no       no    none
Learn          no    no    no     no      no       no    machine,program,real-time
OpenLogs       no    no    no     no      no       no    machine,program,real-time
Share          no    no    no     no      no       no    none
ShareCommands  no    no    no     no      no       no    none
Help           no    no    no     no      no       no    none
Quit           no    no    no     no      no       no    none
SetLayout      no    no    no     no      no       no    none
SetTheme       no    no    no     no      no       no    none
SetAscii       no    no    no     no      no       no    none
Screenshot     no    no    no     no      no       no    none
Expect         no    no    no     no      no       no    none
Wait           no    no    no     no      no       no    none
Until          no    no    no     no      no       no    none
"""
"""One row for each class of command. It is asked about the class's first example in ``TABLE``."""


def stated_answers():
    """Return the rows of ``ANSWERS``, by the name of the class."""
    _header, *rows = map(str.split, ANSWERS.strip().splitlines())
    return {name: cells for name, *cells in rows}


def first_examples():
    """Return an example of each class of command, by the name of the class."""
    examples = {}
    for spec in TABLE:
        for text in spec.examples:
            examples.setdefault(type(parse(text)).__name__, text)
    return examples


def actual_answers(text):
    """Return what the code answers for a command, by column."""
    command = parse(text)
    reaches_lab = not isinstance(command, ViewerCommand)
    facts = {
        "move": as_action(command) is not None,
        "undo": reaches_lab and is_change(command),
        "guest": isinstance(command, ALLOWED),
        "faults": isinstance(command, _CHANGE_OF_FAULTS),
        "pending": verb(command) in _VERBS_OF_CHANGES,
        "room": forecast_of((text,)) != Forecast(),
    }
    answers = {column: "yes" if holds else "no" for column, holds in facts.items()}
    refusing = [name for name, supports in LABS.items() if refusal(command, supports)]
    return answers | {"refused": ",".join(refusing) or "none"}


STATED = stated_answers()
EXAMPLES = first_examples()


@pytest.mark.parametrize("name", EXAMPLES)
def test_a_command_has_the_answers_of_its_row(name):
    actual = actual_answers(EXAMPLES[name])
    if STATED.get(name) == list(actual.values()):
        return
    problem = f"has the row `{' '.join(STATED[name])}`" if name in STATED else "has no row"
    advice = [
        f"{name} {problem} in ANSWERS of {__file__}.",
        f"For `{EXAMPLES[name]}`, the code answers:",
        *(f"  {column} = {answer}: {QUESTIONS[column]}" for column, answer in actual.items()),
        "Change the code where an answer is wrong. If all are right, the row is:",
        "  ".join([name, *actual.values()]),
    ]
    pytest.fail("\n".join(advice), pytrace=False)


def test_each_row_names_a_command():
    assert STATED.keys() - EXAMPLES.keys() == set()
