"""The formula of a line of an experiment, which predicts its result."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Sequence

from raftviz.cel.expression import Expression
from raftviz.experiments.reference import Points
from raftviz.lesson.table import Table
from raftviz.model.text.typography import normalize

STEPS = 100
"""The number of straight segments with which the curve of an experiment's formula is drawn."""

Formula = Callable[[float], float]
"""The result that an experiment predicts for a value of x."""

_WHOLE = re.compile(r"(?<![\w.])(?<![\d.][eE][+-])(\d+)(?![\w.])")
"""An integer that is no part of a name or of another number, such as the exponent of ``2e-3``."""


def read_formula(table: Table, scale: int) -> Formula | None:
    """Compile the table's ``formula``, a CEL expression of ``x``, multiplied by ``scale``."""
    text = table.text("formula")
    if text is None:
        return None

    def value(x: float) -> float:
        try:
            # CEL cannot mix integers with doubles, so turn every integer literal into a double.
            result = Expression(_WHOLE.sub(r"\1.0", normalize(text))).execute({"x": x})
            return scale * float(result)
        except (ValueError, TypeError, RuntimeError, ArithmeticError, KeyError) as error:
            reason = f"`{text}` has no value: {str(error).splitlines()[0]}"
            raise table.error("formula", reason, 'write one such as "2 * x"', near=text) from None

    value(1.0)  # reports an invalid formula even if x is not varied
    return value


def formula_curve(table: Table, formula: Formula, xs: Sequence[float]) -> Points:
    """Sample the table's formula evenly over the range of ``xs``. Raises LessonError."""
    low = min(xs)
    span = max(xs) - low
    steps = (low + span * step / STEPS for step in range(STEPS + 1))
    curve = [(x, formula(x)) for x in steps]
    if not all(0 <= y < math.inf for _, y in curve):
        wrong = f"`{table.text('formula')}` is negative or infinite"
        raise table.error("formula", wrong, "write one that fits all of x")
    return curve
