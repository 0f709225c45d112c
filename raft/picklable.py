"""The base of exceptions whose constructors take more than a message."""


class PicklableError(Exception):
    """An exception that ``pickle`` and ``copy`` rebuild with its message and its fields.

    By default, both call the constructor with ``args``, which holds only the message.
    """

    def __reduce__(self) -> tuple[object, ...]:
        return _without_init, (type(self), self.args), vars(self)


def _without_init(kind: type[Exception], args: tuple[object, ...]) -> Exception:
    error = kind.__new__(kind)
    error.args = args
    return error
