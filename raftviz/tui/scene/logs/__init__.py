"""The table of logs: a grid with one row for each server, and one column for each log index.

1. All columns have one width, and a long command is cut in its own column.
2. Entries hold their commands while all of them have room for that. In longer logs, a command
   stands once, above its column, and below each entry from the first conflict on. If a row has no
   free line for that, the entries keep their commands, and fewer are in view.
3. The entries are drawn first, and all else only where the canvas is still blank.

``rows`` and ``columns`` decide what is shown and where, ``table`` combines their results, and
``drawing`` puts the table on a canvas. ``marks`` adds messages, votes and deleted entries to the
rows, and ``footer`` the text below them.

In this package, a *cell* is the drawing of one log entry. Widths and x coordinates count terminal
characters; heights and y coordinates count lines. The *subject* is the set of servers, entries and
messages that a lesson highlights.
"""
