"""Builds the closures that evaluate the parts of a CEL expression."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from raftviz.cel.budget import Budget, BudgetError
from raftviz.cel.operations import (
    MISSING,
    OPERATORS,
    Function,
    call,
    element,
    map_key,
    mismatch,
    negative,
    truth,
)

MACROS = ("all", "exists", "exists_one", "filter", "map")


class Activation(Budget):
    """The variables and the budget of one evaluation."""

    def __init__(self, values: Mapping[str, Any]) -> None:
        super().__init__()
        self.values = values


Evaluation = Callable[[Activation], Any]


def constant(value: object) -> Evaluation:
    """Compile a literal."""
    return lambda scope: value


def variable(name: str) -> Evaluation:
    """Compile a name."""

    def evaluate(scope: Activation) -> Any:
        try:
            return scope.values[name]
        except KeyError:
            raise RuntimeError(f"there is no {name}") from None

    return evaluate


def list_of(items: Sequence[Evaluation]) -> Evaluation:
    """Compile ``[a, b]``."""
    return lambda scope: scope.built([item(scope) for item in items])


def map_of(pairs: Sequence[tuple[Evaluation, Evaluation]]) -> Evaluation:
    """Compile ``{a: b}``."""
    return lambda scope: scope.built({map_key(key(scope)): item(scope) for key, item in pairs})


def conditional(test: Evaluation, yes: Evaluation, no: Evaluation) -> Evaluation:
    """Compile ``test ? yes : no``."""
    return lambda scope: yes(scope) if truth(test(scope)) else no(scope)


def unary(signs: Sequence[str], operand: Evaluation) -> Evaluation:
    """Compile an operand behind one or more of ``!`` and ``-``."""

    def evaluate(scope: Activation) -> Any:
        value = operand(scope)
        for sign in reversed(signs):
            value = not truth(value) if sign == "!" else negative(value)
        return value

    return evaluate


def binary(sign: str, left: Evaluation, right: Evaluation) -> Evaluation:
    """Compile ``left + right``, and every other binary operator."""
    if sign in ("&&", "||"):
        return _logical(sign == "||", left, right)
    apply = OPERATORS[sign]
    return lambda scope: apply(scope, left(scope), right(scope))


def _logical(decisive: bool, *operands: Evaluation) -> Evaluation:
    """Return ``decisive`` if either operand has that value, even if the other one fails."""

    def evaluate(scope: Activation) -> bool:
        error: Exception | None = None
        are_booleans = True
        for operand in operands:
            try:
                value: object = operand(scope)
            except BudgetError:
                raise
            except (*MISSING, TypeError, RuntimeError) as raised:
                error = raised
                continue
            if value is decisive:
                return decisive
            are_booleans = are_booleans and isinstance(value, bool)
        if error is not None:
            raise error
        return not decisive if are_booleans else mismatch()

    return evaluate


def field(owner: Evaluation, name: str) -> Evaluation:
    """Compile ``owner.name``."""
    return lambda scope: _as_map(owner(scope))[name]


def has_field(owner: Evaluation, name: str) -> Evaluation:
    """Compile ``has(owner.name)``."""
    return lambda scope: name in _as_map(owner(scope))


def _as_map(value: object) -> dict[Any, Any]:
    """Return ``value``, which must be a map."""
    return value if isinstance(value, dict) else mismatch()


def indexed(owner: Evaluation, index: Evaluation) -> Evaluation:
    """Compile ``owner[index]``."""

    def evaluate(scope: Activation) -> Any:
        found = owner(scope)
        return element(found, index(scope)) if isinstance(found, list | dict) else mismatch()

    return evaluate


def called(name: str, function: Function | None, arguments: Sequence[Evaluation]) -> Evaluation:
    """Compile ``name(a, b)`` or ``a.name(b)``. The last argument is evaluated first."""

    def evaluate(scope: Activation) -> Any:
        values = [argument(scope) for argument in reversed(arguments)]
        values.reverse()
        return call(scope, name, function, values)

    return evaluate


def tolerant(test: Evaluation) -> Evaluation:
    """Wrap a test so that it returns False instead of raising an error in ``MISSING``."""

    def evaluate(scope: Activation) -> Any:
        try:
            return test(scope)
        except MISSING:
            return False

    return evaluate


def macro(
    kind: str, owner: Evaluation, name: str, body: Sequence[Evaluation], cost: int
) -> Evaluation:
    """Compile a macro such as ``owner.all(name, body)``; ``kind`` is the macro's name.

    Each element or key of ``owner`` costs ``cost`` steps of the evaluation's budget.
    """
    test = body[0]
    result = body[-1]
    if kind == "map" and len(body) == 1:
        test = constant(True)

    def bind_each(scope: Activation) -> Iterator[None]:
        found = owner(scope)
        if not isinstance(found, list | dict):
            mismatch()
        values = scope.values = dict(scope.values)
        for item in found:
            values[name] = item
            scope.spend(cost)
            yield

    def tested(scope: Activation) -> Iterator[bool]:
        for _ in bind_each(scope):
            yield truth(test(scope))

    def quantified(scope: Activation, *, decisive: bool) -> bool:
        """Return ``decisive`` if any element gives that value, even if other elements fail."""
        error: Exception | None = None
        for _ in bind_each(scope):
            try:
                if truth(test(scope)) is decisive:
                    return decisive
            except BudgetError:
                raise
            except MISSING as missing:
                error = error or missing
            except (TypeError, RuntimeError) as mistake:
                error = mistake  # missing data must not hide it, in whichever order they come
        if error is not None:
            raise error
        return not decisive

    def evaluate(scope: Activation) -> Any:
        outer = scope.values
        try:
            match kind:
                case "all":
                    return quantified(scope, decisive=False)
                case "exists":
                    return quantified(scope, decisive=True)
                case "exists_one":
                    return sum(tested(scope)) == 1
                case "filter":
                    return [scope.values[name] for passed in tested(scope) if passed]
            return scope.built([result(scope) for passed in tested(scope) if passed])
        finally:
            scope.values = outer

    return evaluate
