"""The lab of the web page, and links that reproduce its state."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import quote, urlencode

from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions
from raftviz.export.scenario import scenario
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import LabStarted
from raftviz.recording.chapters import last_cluster, recorded_events
from raftviz.script.parser import options as options_of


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
        recorder.chapter(last)  # flushes the newest events
        chapters = last_cluster([one for one in recorder.chapters if one.first < last])
        events = [event for event in recorded_events(chapters) if event.sequence <= last]
        if not events or not isinstance(events[0].what, LabStarted):
            raise LabError("no link leads here: the start of the run is no longer in memory")
        first, *rest = *scenario(events), "freeze" if until else ""
        commands = [line for line in rest if line and not line.startswith("#")]
        query = [pair for pair in _pairs(options_of(first.encode())) if pair[0] != "in-process"]
        if events[0].what.rate == 1:  # a script's default, but not a page's
            query.append(("rate", "1"))
        return "?" + urlencode([*query, ("do", "\n".join(commands))], quote_via=quote)


def _pairs(words: Sequence[str]) -> list[tuple[str, str]]:
    """Convert command-line options to query parameters."""
    pairs: list[tuple[str, str]] = []
    for word in words:
        if word.startswith("--"):
            pairs.append((word.removeprefix("--"), ""))
        else:
            pairs[-1] = pairs[-1][0], word
    return pairs
