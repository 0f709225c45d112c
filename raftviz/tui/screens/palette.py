"""The command palette: Textual's, fed by the tables of keys and commands, and by the search."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, ClassVar, NamedTuple, Protocol

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.command import CommandInput, CommandList, CommandPalette, Hit, Hits, Provider
from textual.fuzzy import FuzzySearch

from raft.printable import printable
from raftviz.commands import language, screen
from raftviz.commands.availability import available
from raftviz.commands.groups import INTERACTIVE_GROUPS
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.syntax.spec import CommandSpec, Scope
from raftviz.menus.table import OfCluster, OfServer, Topic, menu_of
from raftviz.recording.path_guard import PathGuard
from raftviz.style.palette import Palette
from raftviz.tui.output.verbatim_input import VerbatimInput
from raftviz.tui.screens.dialog import Dialog
from raftviz.viewer.keys import Key, by_topic
from raftviz.viewer.panel_names import LAYOUTS
from raftviz.viewer.screen import ScreenState

if TYPE_CHECKING:
    from raftviz.text_search.results import SearchResult

PLACEHOLDER = "Search keys and commands, or ask about Raft · Enter · Esc"
LOADING = "loading the search …"
TOPIC_WIDTH = 13
NAME_WIDTH = 21
KEY_WIDTH = 7
ABOVE_DEFINITION = 2
"""The most keys and commands that are listed above the definition of the query itself."""
TYPED = "…"
"""The mark of a command that opens the command line for its arguments."""
UNLISTED_KEYS = ("palette", "leave", "read", "select", "answer", "copy", "put", "get", "find")
"""The keys that make no sense in the palette, or that only open the line for a listed command."""
MENU_TOPIC = "menus"
FORK_KEYS = ("fork", "without")


class PaletteEntry(NamedTuple):
    """One row of the palette. ``key`` is the shortcut that does the same, if any."""

    topic: str
    name: str
    key: str
    summary: str
    choose: Callable[[], object]


class TopicSearch(Protocol):
    """What the palette needs of ``Finder``, which searches for Raft topics."""

    @property
    def restriction(self) -> str: ...
    async def load(self) -> None: ...
    def find(self, query: str) -> list[SearchResult]: ...
    def choose(self, result: SearchResult) -> None: ...


class PaletteActions(NamedTuple):
    """What an entry can do: press a key by name, run a command, or open the line with a text."""

    press: Callable[[str], object]
    run: Callable[[str], object]
    open_line: Callable[[str], object]


def palette_entries(
    keys: Sequence[Key], state: ScreenState, actions: PaletteActions
) -> list[PaletteEntry]:
    """Return the keys and the commands that this viewer may use, by topic."""
    topics: dict[str, list[PaletteEntry]] = {}
    for topic, group in by_topic(keys).items():
        topics[topic] = [
            PaletteEntry(topic, key.label, key.shown, key.help, partial(actions.press, key.name))
            for key in group
            if _is_listed(key, state)
        ]
    for topic, specs in available(INTERACTIVE_GROUPS, state.view.settings.supports).items():
        listed = topics.setdefault(topic, [])
        taken = {entry.name for entry in listed}  # a key's entry replaces its command's
        for spec in specs:
            if _is_allowed(spec, state):
                entries = _command_entries(topic, spec, actions)
                listed += [entry for entry in entries if entry.name not in taken]
    topics.setdefault(MENU_TOPIC, []).extend(_menu_entries(state, actions))
    return [entry for listed in topics.values() for entry in listed]


def _menu_entries(state: ScreenState, actions: PaletteActions) -> Iterator[PaletteEntry]:
    """Yield the menus' items for the selected server and the cluster, unless they have a key."""
    if state.is_read_only:
        return
    topics: list[Topic] = [OfCluster.NETWORK, OfCluster.ALL]
    if state.selected is not None:
        topics.insert(0, OfServer(state.selected))
    for topic in topics:
        for item in menu_of(topic, state).items:
            if item.key is None and item.commands:
                [command] = item.commands
                yield PaletteEntry(
                    MENU_TOPIC, item.label, "", command, partial(actions.run, command)
                )


def _is_listed(key: Key, state: ScreenState) -> bool:
    """Return whether the palette lists a key.

    The keys that fork the run (restart it from a past moment) are listed only if that is allowed.
    ``UNLISTED_KEYS`` make no sense in the palette, or duplicate a listed command.
    """
    if key.name in FORK_KEYS:
        return state.can_fork
    return key.name not in UNLISTED_KEYS


def _is_allowed(spec: CommandSpec[language.Command], state: ScreenState) -> bool:
    """Return whether the user may run a command. One who only watches cannot affect the lab."""
    if spec.name == "fork":
        return state.can_fork
    if state.lab.watching:
        return spec.scope is Scope.VIEWER and spec.name not in ("lesson", "undo")
    return True


def _command_entries(
    topic: str, spec: CommandSpec[language.Command], actions: PaletteActions
) -> Iterator[PaletteEntry]:
    """Yield a command's entries.

    A setting of the screen has one for each of its values. A command without arguments runs at
    once, and any other opens the command line.
    """

    def entry(name: str, summary: str, choose: Callable[[], object]) -> PaletteEntry:
        return PaletteEntry(topic, name, key="", summary=summary, choose=choose)

    if spec.name in {screen_spec.name for screen_spec in screen.SPECS}:
        for word in spec.words:
            text = f"{spec.name} {word}"
            summary = LAYOUTS[word] if spec.name == "layout" else spec.summary.partition(":")[0]
            yield entry(text, summary, partial(actions.run, text))
    elif spec.syntax == spec.name:
        yield entry(spec.name, spec.summary, partial(actions.run, spec.name))
    else:
        begin = partial(actions.open_line, f"{spec.name} ")
        yield entry(f"{spec.name} {TYPED}", spec.summary, begin)


class _Query(CommandInput, VerbatimInput):
    """The field for the query, which may be a command with a value in any script."""


class PaletteScreen(CommandPalette, Dialog):
    """Lists the matching ``entries``, and below them the results of the search for Raft topics.

    ``topics`` imports that search. A query that is a command with arguments leads to ``open_line``.
    """

    DEFAULT_CSS = """
    PaletteScreen > Vertical, PaletteScreen > Vertical:dark {
        margin-top: 1;
        max-width: 120;
        background: $background;
    }
    PaletteScreen #--container { display: block; }
    PaletteScreen #--input { border: round $primary; }
    PaletteScreen #--input.--list-visible { border-bottom: none; padding-bottom: 1; }
    PaletteScreen SearchIcon { display: none; }
    PaletteScreen CommandInput, PaletteScreen CommandInput:focus {
        border: none;
        height: 1;
        padding: 0 1;
    }
    PaletteScreen CommandInput > .input--placeholder { color: $rv-dim; }
    PaletteScreen CommandList {
        border: round $primary;
        border-top: none;
        border-subtitle-color: $rv-dim;
        text-wrap: nowrap;
        text-overflow: ellipsis;
        scrollbar-size-vertical: 1;
        scrollbar-color: $rv-line;
        scrollbar-background: $background;
    }
    PaletteScreen CommandList > .option-list--option { padding: 0 1; text-style: none; }
    PaletteScreen CommandList > .option-list--option-highlighted {
        color: $foreground;
        background: $primary 25%;
        text-style: bold;
    }
    """
    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "choose", priority=True)]

    def __init__(
        self,
        entries: Sequence[PaletteEntry],
        palette: Palette,
        open_line: Callable[[str], object],
        topics: Callable[[], TopicSearch],
    ) -> None:
        super().__init__([_Entries], placeholder=PLACEHOLDER)
        self._entries = entries
        self._colours = palette
        self._open_line = open_line
        self._fuzzy = FuzzySearch()
        self._topics = topics
        self._listed_query = ""

    def compose(self) -> ComposeResult:
        """Yield Textual's widgets, but our own field."""
        for widget in super().compose():
            is_field = isinstance(widget, CommandInput)
            yield _Query(placeholder=PLACEHOLDER, select_on_focus=False) if is_field else widget

    def is_private(self, paths: PathGuard) -> bool:
        return True  # the query may be a command with a file's name

    def on_input_changed(self, event: CommandInput.Changed) -> None:
        """Start no search once closed: it would finish after the list has been removed."""
        if not self.is_active:
            event.prevent_default().stop()

    def on_screen_suspend(self) -> None:
        """Cancel the search in progress: it would finish after the list has been removed."""
        self.workers.cancel_node(self)

    async def hits(self, query: str) -> Hits:
        """Yield the rows for a query. The first commands do not wait for the search to load."""
        self._listed_query = query
        field = self.query_one("#--input")
        field.border_title = LOADING if query.split() else ""
        rows = self.matches(query)
        for hit in islice(rows, len(self._leading(query)[:ABOVE_DEFINITION])):
            yield hit
        if query.split():
            await self._topics().load()
            if not self.is_active:  # the user closed the palette while the search loaded
                return
            field.border_title = ""
            self.query_one(CommandList).border_subtitle = self._topics().restriction
        for hit in rows:
            yield hit

    def matches(self, query: str) -> Iterator[Hit]:
        """Yield the rows for a query: keys and commands, Raft topics, and an invalid command."""
        leading = self._leading(query)
        if not query.split():
            yield from map(self._entry_hit, leading)
            return
        yield from map(self._entry_hit, leading[:ABOVE_DEFINITION])
        results = self._topics().find(query)
        if results and results[0].defines(query):
            yield self._result_hit(results.pop(0))
        yield from map(self._entry_hit, leading[ABOVE_DEFINITION:])
        yield from map(self._result_hit, results)
        typed = self._typed_command(query)
        if typed is not None and not _is_valid(query):
            yield self._entry_hit(typed)

    def _leading(self, query: str) -> list[PaletteEntry]:
        """Return the keys and commands for a query. A valid command with arguments is the first."""
        if not query.split():
            return list(self._entries)
        found = self._search(query)
        typed = self._typed_command(query)
        return [typed, *found] if typed is not None and _is_valid(query) else found

    def _entry_hit(self, entry: PaletteEntry) -> Hit:
        """Return an entry's row. All rows have the same score, so Textual keeps their order."""
        return Hit(score=0, match_display=self._row(entry), command=entry.choose, text=entry.name)

    def _result_hit(self, result: SearchResult) -> Hit:
        """Return a result's two lines: its title, and its source with the start of its text."""
        dim = self._colours.variables["rv-dim"]
        details = " · ".join(filter(None, (result.source, result.text)))
        row = Text.assemble(
            (f"{result.kind:<{TOPIC_WIDTH}}", dim),
            (f"{result.title}\n", "bold"),
            (" " * TOPIC_WIDTH + details, dim),
        )
        choose = partial(self._topics().choose, result)
        return Hit(score=0, match_display=row, command=choose, text=result.title)

    def _search(self, query: str) -> list[PaletteEntry]:
        """Return the entries that contain the query's terms by rank, or else the similar names."""
        terms = query.lower().split()
        found = [entry for entry in self._entries if _rank(entry, terms) > 0]
        if found:
            return sorted(found, key=lambda entry: _rank(entry, terms), reverse=True)
        return [entry for entry in self._entries if self._resembles(entry.name, query)]

    def _typed_command(self, query: str) -> PaletteEntry | None:
        """If the query is a verb with arguments, return an entry that puts it on the : line.

        The : line is the command line. An entry whose name ends in ``TYPED`` takes arguments.
        """
        verb, *arguments = query.lower().split()
        if not arguments:
            return None
        for entry in self._entries:
            if entry.name == f"{verb} {TYPED}":
                return entry._replace(name=printable(query), choose=partial(self._open_line, query))
        return None

    def _resembles(self, name: str, query: str) -> bool:
        """Return whether the letters of the query occur in a name, in order."""
        if len(query) > len(name):
            return False
        score, _offsets = self._fuzzy.match(query, name)
        return score > 0

    def _row(self, entry: PaletteEntry) -> Text:
        # Only foreground colours, so that the highlight shows through.
        colours = self._colours.variables
        return Text.assemble(
            (f"{entry.topic:<{TOPIC_WIDTH}}", colours["rv-dim"]),
            (f"{entry.name} ".ljust(NAME_WIDTH), "bold"),
            (f"{entry.key} ".ljust(KEY_WIDTH), f"bold {colours['primary']}"),
            entry.summary,
        )

    async def action_choose(self) -> None:
        """Run the highlighted entry or, if the list lags behind the input, the best match.

        Textual searches in the background. In a burst of keys it would run an entry that was found
        for an earlier query.
        """
        field = self.query_one(CommandInput)
        query = field.value.strip()
        row = 0
        if query == self._listed_query:
            row = self.query_one(CommandList).highlighted or 0
        if hit := next(islice(self.matches(query), row, None), None):
            await self.dismiss()
            hit.command()


def _is_valid(command: str) -> bool:
    return not isinstance(language.try_parse(command), CommandError)


def _rank(entry: PaletteEntry, terms: list[str]) -> int:
    """Return how well an entry matches, or 0. Its name counts more than its description."""
    query = " ".join(terms)
    name = entry.name.removesuffix(f" {TYPED}")
    everything = f"{entry.topic} {name} {entry.key} {entry.summary}".lower()
    criteria = [
        name == query,
        name.startswith(query),
        all(term in name for term in terms),
        all(term in everything for term in terms),
    ]
    return criteria.count(True)


class _Entries(Provider):
    """Supplies the hits of the ``PaletteScreen`` that is open."""

    async def discover(self) -> Hits:
        async for hit in self.search(""):
            yield hit

    async def search(self, query: str) -> Hits:
        if isinstance(palette := self.app.screen, PaletteScreen):
            async for hit in palette.hits(query):
                yield hit
