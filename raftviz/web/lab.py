"""The lab of the web page, and links that reproduce its state."""

from __future__ import annotations

from dataclasses import replace
from urllib.parse import quote, urlencode

from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions, options_of
from raftviz.api.shebang import setting_pairs
from raftviz.export.scenario import scenario
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import LabStarted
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

    def address(self, until: int | None = None) -> str:
        """Return the query string that reproduces the present. Raises LabError.

        With ``until``, it reproduces the run up to that event and freezes time there.
        """
        recorder = self._current.handle.stream.recorder
        assert recorder is not None
        last = until or self._current.handle.stream.sequence
        recorder.flush()
        chapters = last_cluster([chapter for chapter in recorder.chapters if chapter.first < last])
        events = [event for event in recorded_events(chapters) if event.sequence <= last]
        if not events or not isinstance(events[0].what, LabStarted):
            raise LabError("no link leads here: the start of the run is no longer in memory")
        lines = *scenario(events), "freeze" if until else ""
        commands = [line for line in lines if line and not line.startswith("#")]
        options = replace(options_of(events[0].what), in_process=False)  # a page implies it
        query = setting_pairs(options)
        if options.rate == 1:  # a script's default, but not a page's
            query.append(("rate", "1"))
        return "?" + urlencode([*query, ("do", "\n".join(commands))], quote_via=quote)
