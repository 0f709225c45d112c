"""Cells, directions and distances on a terminal's grid, whose rows are counted downwards."""

from __future__ import annotations

Cell = tuple[int, int]
"""A column and a row."""
Corners = tuple[Cell, ...]
"""A path, as its first cell, its bends and its last cell."""
Direction = tuple[int, int]
"""The change of the column and of the row in a step to an adjacent cell."""

LEFT: Direction = (-1, 0)
RIGHT: Direction = (1, 0)
UP: Direction = (0, -1)
DOWN: Direction = (0, 1)
OPPOSITE = {LEFT: RIGHT, RIGHT: LEFT, UP: DOWN, DOWN: UP}

ROW_HEIGHT = 2
"""A row is about as tall as this many columns are wide."""


def distance(start: tuple[float, float], end: tuple[float, float]) -> float:
    """Return how long a right-angled line between two points looks, in columns."""
    x1, y1 = start
    x2, y2 = end
    return abs(x2 - x1) + ROW_HEIGHT * abs(y2 - y1)


def steps_between(start: Cell, end: Cell) -> int:
    """Return the number of horizontal and vertical steps from one cell to another."""
    x1, y1 = start
    x2, y2 = end
    return abs(x2 - x1) + abs(y2 - y1)


def direction_to(start: Cell, end: Cell) -> Direction:
    """Return the direction from a cell to another one in the same row or column."""
    x1, y1 = start
    x2, y2 = end
    if y1 == y2:
        return RIGHT if x2 > x1 else LEFT
    return DOWN if y2 > y1 else UP


def neighbour(cell: Cell, direction: Direction) -> Cell:
    """Return the adjacent cell in a direction."""
    x, y = cell
    dx, dy = direction
    return x + dx, y + dy


def cells_along(corners: Corners) -> list[Cell]:
    """Return every cell of a path, in order."""
    cells = [corners[0]]
    for corner in corners[1:]:
        direction = direction_to(cells[-1], corner)
        for _ in range(steps_between(cells[-1], corner)):
            cells.append(neighbour(cells[-1], direction))
    return cells
