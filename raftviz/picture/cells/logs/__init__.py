"""The table of logs: a grid with one row for each server, and one column for each log index.

1. In the main picture, an entry is a *box* of three to six lines, given room. In a narrow panel, it
   is *stacked*: its term stands over its command, as in the paper's Figure 6. Otherwise it takes
   one line. ``form`` has these forms, and ``block`` chooses the size of the boxes.
2. A column is at least as wide as its own longest command. Only a long command is cut. Within a
   lesson's step, the form and the widths stay as ``plan`` remembers them.
3. The entries are drawn first, and all else only where the canvas is still blank. A mark may also
   cover the lower edge of a box.

``rows`` and ``columns`` decide what is shown and where, ``table`` combines their results, and
``drawing`` puts the table on a canvas. ``marks`` adds messages, votes and deleted entries to the
rows, and ``footer`` the text below them.

In this package, a *cell* is the drawing of one log entry. Widths and x coordinates count terminal
characters; heights and y coordinates count lines. The *subject* is the set of servers, entries and
messages that a lesson highlights.
"""
