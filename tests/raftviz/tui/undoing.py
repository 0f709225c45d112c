"""An explorer on a real lab, whose panels are all drawn before and after an undo or a fork."""

from contextlib import contextmanager

from textual.geometry import Size

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.picture.cells.blank import blank_canvas
from raftviz.tui.explorer import Explorer
from raftviz.tui.layout.regions import MIN_HEIGHT, MIN_WIDTH
from raftviz.tui.output.frame_rate import FrameRate
from raftviz.tui.recorder.frames import frame_recorder
from raftviz.viewer.messages import LINGER

TERMINAL = MIN_WIDTH, MIN_HEIGHT
"""The smallest terminal, so that the frames between two comparisons cost little."""
PANELS = {
    "cluster": Size(110, 34),
    "logs": Size(100, 14),
    "feed": Size(90, 80),
    "feed end": Size(90, 5),
    "timeline": Size(120, 8),
    "diagram": Size(100, 50),
    "server": Size(50, 40),
    "why": Size(70, 40),
    "votes": Size(60, 12),
    "graphs": Size(80, 18),
    "caption": Size(140, 2),
    "header": Size(160, 1),
    "status": Size(160, 1),
    "keys": Size(160, 1),
}
"""The size at which each panel is drawn. No terminal shows all of them at once."""


class Screen:
    def __init__(self, recorder, explorer):
        self.recorder = recorder
        self.explorer = explorer
        self.state = explorer.state

    def give(self, text):
        """Give a command, and return its answer once the screen has caught up."""
        prompt = self.state.prompt
        prompt.last_command = None
        self.recorder.call(lambda: self.explorer.actions.run(text))
        self.recorder.wait_until(lambda: prompt.last_command and prompt.last_command.answer)
        answer = prompt.last_command.answer
        self.recorder.wait_until(lambda: self.state.live.view.sequence >= answer.sequence)
        self.recorder.wait_until(self._is_idle)
        return answer

    def _is_idle(self):
        busy = [worker for worker in self.explorer.workers if not worker.is_finished]
        return len(busy) == 1 and not self.explorer.travel.has_missed  # one receives the events

    def wait_for(self, work):
        task = self.recorder.loop.create_task(work)
        self.recorder.wait_until(task.done)
        return task.result()

    def panels(self):
        """Return each panel's canvas, once all that fades has faded.

        The status line is drawn without the last command, whose place an undo's notice takes.
        """
        for _ in range(3):
            self.recorder.advance(LINGER)
        self.state.prompt.last_command = None
        drawn = {}
        self.recorder.call(lambda: drawn.update(self._drawn()))
        self.recorder.wait_until(lambda: drawn)
        return drawn

    def _drawn(self):
        panels = {panel.id: panel for panel in self.explorer.panels.widgets}
        for name, size in PANELS.items():
            canvas = blank_canvas(self.state, *size)
            panels[name.split()[0]].draw(canvas)
            yield name, canvas

    def panels_of_rewind(self, event):
        """Return the panels of a past moment, without the signs that it is past."""
        state, present = self.state, self.state.live
        self.wait_for(self.explorer.travel.seek(event))
        drawn = {}

        def draw_as_present():
            state.live, state.past = state.past, None
            state.live.traffic.ended.clear()  # in the past, a loss does not fade
            drawn.update(self._drawn())
            state.live = present

        self.recorder.call(draw_as_present)
        self.recorder.wait_until(lambda: drawn)
        return drawn


def assert_same(expected, actual, names=PANELS):
    """Fail with the rows whose text or colours differ."""
    found = []
    for name in names:
        for y in sorted({span.y for span in actual[name].changes(expected[name])}):
            for label, panels in ("expected", expected), ("actual", actual):
                row = panels[name].read(y, 0, PANELS[name].width).rstrip()
                found.append(f"{name} {y} {label:8} {row}")
    assert not found, "\n".join(found)


@contextmanager
def screen_of(seed, servers=5):
    """Yield the screen of a new cluster in frozen time."""
    lab = EmbeddedLab()
    with frame_recorder(0.05) as recorder:
        starting = lab.start(LabOptions(servers, seed=seed, rate=0, in_process=True))
        explorer = Explorer(starting, pace=FrameRate(cost=lambda: 0.0))
        recorder.open(explorer, TERMINAL)
        explorer.state.animation.enabled = explorer.state.animation.animates_steps = False
        screen = Screen(recorder, explorer)
        try:
            recorder.wait_until(lambda: explorer.state.live.view.sequence)
            yield screen
        finally:
            screen.wait_for(lab.close())


def random_reconfiguration(random):
    """Return a command that changes the members or the leader of five servers."""
    server = random.randint(1, 5)
    return random.choice(["add 6", f"remove {server}", "remove leader", f"transfer {server}"])
