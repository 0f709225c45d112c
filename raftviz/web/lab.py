"""The lab of the web page, and links that reproduce its state."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from urllib.parse import quote, urlencode

from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions, options_of
from raftviz.api.shebang import setting_pairs
from raftviz.export.scenario import scenario
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import CommandBegun, Event, LabStarted
from raftviz.model.simulation import simulation_of
from raftviz.recording.chapters import last_cluster, recorded_events


class PageLab(EmbeddedLab):
    """An embedded lab that can make a link to any moment that it has recorded."""

    async def open(self, options: LabOptions, commands: str) -> PageLab:
        """Start the lab and run ``commands``. Raises LabError."""
        await self.start(options)
        # How far time has advanced since the start depends on the host, so start a new cluster.
        script = commands if commands.lower().split()[:1] == ["begin"] else f"begin\n{commands}"
        if commands and not (answer := await self.command(script)).ok:
            await self.close()
            raise LabError(answer.text)
        return self

    @property
    def last_control_event(self) -> Event:
        """The latest event that a link depends on, apart from the passing of time."""
        return self._current.handle.stream.control_events[-1]

    @property
    def has_commands(self) -> bool:
        """Whether the cluster has been given a command."""
        events = self._current.handle.stream.control_events
        return any(isinstance(event.what, CommandBegun) for event in events)

    @property
    def may_replay_differ(self) -> bool:
        """Whether something has happened that a link does not repeat."""
        stream = self._current.handle.stream
        simulation = simulation_of(stream.view.settings.simulation)
        return stream.has_client_run_in_freeze and not simulation.has_one_clock

    def address(self, until: int | None = None) -> str:
        """Return the query string that reproduces the present. Raises LabError and RecordingError.

        With ``until``, it reproduces the run up to that event and freezes time there.
        """
        stream = self._current.handle.stream
        if until is None:
            events = stream.control_events
            return _link(events[0], scenario(events, end=stream.view.time))
        events = self._recorded_up_to(until)
        return _link(events[0], [*scenario(events), "freeze"])

    def _recorded_up_to(self, last: int) -> list[Event]:
        """Return a cluster's events from its start to a sequence number. Raises LabError."""
        recorder = self._current.handle.stream.recorder
        assert recorder is not None
        recorder.flush()
        chapters = last_cluster([chapter for chapter in recorder.chapters if chapter.first < last])
        events = [event for event in recorded_events(chapters) if event.sequence <= last]
        if not events or not isinstance(events[0].what, LabStarted):
            raise LabError("no link leads here: the start of the run is no longer in memory")
        return events


def _link(start: Event, script: Iterable[str]) -> str:
    """Return the query string that starts the same cluster, and plays a script on it."""
    assert isinstance(start.what, LabStarted)
    commands = [line for line in script if line and not line.startswith("#")]
    options = replace(options_of(start.what), in_process=False)  # a page implies it
    query = setting_pairs(options)
    if options.rate == 1:  # a script's default, but not a page's
        query.append(("rate", "1"))
    return "?" + urlencode([*query, ("do", "\n".join(commands))], quote_via=quote)
