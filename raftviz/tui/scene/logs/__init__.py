"""The table of logs: a grid with one row for each server, and one column for each log index.

1. In a narrow panel, an entry is *stacked*: its term stands over its command, as in the paper's
   Figure 6. Otherwise it takes one line. The panel chooses the form, never the log's content.
2. A column is as wide as its own longest command. Only a long command is cut.
3. The entries are drawn first, and all else only where the canvas is still blank.

``rows`` and ``columns`` decide what is shown and where, ``table`` combines their results, and
``drawing`` puts the table on a canvas. ``marks`` adds messages, votes and deleted entries to the
rows, and ``footer`` the text below them.

In this package, a *cell* is the drawing of one log entry. Widths and x coordinates count terminal
characters; heights and y coordinates count lines. The *subject* is the set of servers, entries and
messages that a lesson highlights.
"""
