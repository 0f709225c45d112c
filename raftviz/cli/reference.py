"""``raftviz commands`` and ``raftviz completion``."""

from __future__ import annotations

import click
from click.shell_completion import get_completion_class

from raftviz.cli.usage import subcommand


def _complete_topic(context: click.Context, parameter: click.Parameter, prefix: str) -> list[str]:
    from raftviz.commands.language import complete_word

    return [] if context.params.get("topic") else complete_word(["help"], prefix)


@subcommand(
    "List the commands that control a cluster, or explain one.",
    ("raftviz commands partition", "explain one command"),
    ("raftviz commands conditions", "explain the conditions of wait and expect"),
    ("raftviz commands rules", "list the rules of Raft that can be broken"),
)
@click.argument("topic", nargs=-1, metavar="[TOPIC]", shell_complete=_complete_topic)
@click.option("--markdown", "as_markdown", is_flag=True, help="Print the list as Markdown.")
def commands(topic: tuple[str, ...], as_markdown: bool) -> None:
    """List the commands that control a cluster, or explain one.

    The same commands work after : in the explorer, in scripts and with `raftviz do`. TOPIC is the
    name of a command, "conditions" or "rules".
    """
    from raftviz.commands.language import help_text, is_topic, markdown

    if as_markdown:
        if topic:
            raise click.UsageError("--markdown prints the whole list and takes no topic")
        click.echo(markdown())
        return
    name = " ".join(topic).lower()
    if not is_topic(name):
        raise click.UsageError(help_text(name))
    click.echo(help_text(name))


_ENABLE_ZSH_COMPLETION = "(( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i }"
"""click's script calls ``compdef``, which zsh lacks until a start-up file runs ``compinit``."""


@subcommand(
    "Print a tab completion script for your shell.",
    ('eval "$(raftviz completion bash)"', "in ~/.bashrc"),
    ('eval "$(raftviz completion zsh)"', "in ~/.zshrc"),
    ("raftviz completion fish | source", "in ~/.config/fish/config.fish"),
)
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
@click.pass_context
def completion(context: click.Context, shell: str) -> None:
    """Print a tab completion script for your shell.

    To enable completion, add one of the lines below to your shell's start-up file.
    """
    completer = get_completion_class(shell)
    assert completer is not None
    script = completer(context.find_root().command, {}, "raftviz", "_RAFTVIZ_COMPLETE").source()
    if shell == "zsh":
        header, _, body = script.partition("\n")  # zsh looks for #compdef in the first line
        script = "\n".join((header, _ENABLE_ZSH_COMPLETION, body))
    click.echo(script)
