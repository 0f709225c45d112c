"""``raftviz bank``: generated questions as a file that Moodle or Canvas imports."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from pathlib import Path, PurePosixPath
from typing import TYPE_CHECKING
from urllib.parse import quote, urlsplit

import click

from raft.printable import printable
from raftviz.cli.console import fail, print_error, progress_bar
from raftviz.cli.kinds import KIND_SUMMARIES, kinds_option
from raftviz.cli.usage import subcommand
from raftviz.commands.syntax.reader import MAX_ECHO

if TYPE_CHECKING:
    from raftviz.exam.bank.contents import BankItem

MAX_VARIANTS = 500
"""The most questions of one kind. Every kind has many more distinct ones."""
_SEED = re.compile(r"[0-9A-Za-z]{1,64}")
_RANDOM_SEED_BYTES = 10
"""Too many to search, even for a student who can test each guess against a question's link."""
_MIN_SECRET_SEED = 12
"""A seed with fewer characters gets a warning."""
_NAME = re.compile(r"\w[\w .,:-]{0,59}")
_HOST = re.compile(r"([\w.-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?")
_EXAMPLE_SITE = "https://example.edu/raft/"


def _checked_seed(context: click.Context, option: click.Parameter, text: str | None) -> str | None:
    if text is not None and not _SEED.fullmatch(text):
        raise click.BadParameter("expected 1 to 64 letters and digits")
    return text


def _checked_name(context: click.Context, option: click.Parameter, text: str) -> str:
    if not _NAME.fullmatch(text):
        raise click.BadParameter(
            "expected up to 60 letters, digits, spaces and .,:-_ that start with a letter or digit"
        )
    return text.strip()


def _checked_site(context: click.Context, option: click.Parameter, text: str | None) -> str | None:
    """Return a page's address in a form to which a query string can be appended.

    A folder gets its final slash, because some hosts drop the query when they redirect to it.
    """
    if text is None:
        return None
    problem = click.BadParameter(f"expected the address of a web page, such as {_EXAMPLE_SITE}")
    try:
        url = urlsplit(text.strip())
        path = quote(url.path, safe="/%~")
        _ = url.port  # raises ValueError if it is out of range
    except ValueError:
        raise problem from None
    if url.scheme not in ("http", "https") or not _HOST.fullmatch(url.netloc):
        raise problem
    if url.query or url.fragment:
        raise click.BadParameter("expected the page's address without the part from ? or # on")
    if PurePosixPath(path).suffix not in (".html", ".htm"):
        path = path.removesuffix("/") + "/"
    return f"{url.scheme}://{url.netloc}{path}"


@subcommand(
    "Write a bank of questions for Moodle or Canvas.",
    ("raftviz bank raft.xml", "for Moodle"),
    ("raftviz bank raft.zip", "for Canvas"),
    ("raftviz bank raft.xml --kinds vote,commit", "only these two categories"),
)
@click.argument("file", type=click.Path(dir_okay=False, readable=False, path_type=Path))
@kinds_option
@click.option(
    "--variants",
    type=click.IntRange(1, MAX_VARIANTS),
    metavar="N",
    default=50,
    show_default=True,
    help="Write this many different questions of each kind.",
)
@click.option(
    "--site",
    metavar="URL",
    callback=_checked_site,
    help="Link each feedback to its proof on your web page (see `raftviz page`) at this address.",
)
@click.option(
    "--name",
    metavar="NAME",
    default="Raft",
    show_default=True,
    callback=_checked_name,
    help="List the categories under this name. Give each bank of a course its own.",
)
@click.option(
    "--seed",
    metavar="SEED",
    callback=_checked_seed,
    help="Write the questions of an earlier bank again. The default is random, and is printed.",
)
def bank(
    file: Path,
    *,
    kinds: tuple[str, ...] | None,
    variants: int,
    site: str | None,
    name: str,
    seed: str | None,
) -> None:
    """Write generated questions, with answers and feedback, for a learning platform.

    A FILE that ends in .xml is Moodle XML, and one that ends in .zip is a QTI package for Canvas.
    It has one category for each kind of question, from which a quiz can draw at random for every
    student. An existing FILE is replaced only if it is such a bank.

    Keep FILE and its seed from the students: either gives away all answers.
    """
    from raftviz.environment.text_file import replace_content
    from raftviz.exam.bank.contents import Bank
    from raftviz.exam.bank.files import PLATFORMS

    shown = printable(str(file), MAX_ECHO)
    platform = PLATFORMS.get(file.suffix.lower())
    if platform is None:
        expected = " or ".join(
            f"{suffix} for {target.name}" for suffix, target in PLATFORMS.items()
        )
        fail(f"{shown}: expected a name that ends in {expected}")
    seed = seed or secrets.token_hex(_RANDOM_SEED_BYTES)
    try:
        file.parent.stat()  # report a missing folder before the long wait for the questions
        verb = "Replaced" if _holds_bank(file, shown) else "Wrote"
        categories = _draw(seed, kinds or tuple(KIND_SUMMARIES), variants)
        replace_content(file, platform.encode(Bank(name, seed, categories, site)))
    except OSError as error:
        fail(f"{shown}: {error.strerror or error}")
    click.echo(f'{verb} {shown}. Import it into {platform.name} as "{platform.format_name}".')
    click.echo(f"Questions in each category: {variants}")
    for kind in categories:
        click.echo(f"  {kind:9} {KIND_SUMMARIES[kind]}")
    click.echo(f"Keep the file and its seed from the students: --seed {seed}")
    if len(seed) < _MIN_SECRET_SEED:
        print_error("warning: students can guess so short a seed; for graded work, omit --seed")


def _holds_bank(file: Path, shown: str) -> bool:
    """Return whether a bank is in the way. Exit if anything else is. Raises OSError."""
    from raftviz.exam.bank.contents import FORMAT_VERSION
    from raftviz.exam.bank.files import stored_version

    if not file.exists():
        return False
    version = stored_version(file)
    if version is None:
        fail(f"{shown} exists and is not a bank that raftviz wrote; choose another name")
    if version > FORMAT_VERSION:
        fail(f"{shown} is a bank from a later release; choose another name, or upgrade raftviz")
    return True


def _draw(seed: str, kinds: Sequence[str], variants: int) -> dict[str, list[BankItem]]:
    """Return the questions by kind, and show the progress meanwhile."""
    from raftviz.exam.bank.contents import draw_items

    categories: dict[str, list[BankItem]] = {}
    with progress_bar("Generating questions") as report:
        for kind in kinds:
            categories[kind] = list(draw_items(seed, kind, variants))
            report(len(categories) / len(kinds))
    return categories
