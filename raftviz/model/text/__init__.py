"""How are events written as text and as JSON, and how is typed text normalized?

This package contains the event formatters, a JSON event parser, and helpers for typed text.

An event becomes a ``Sentence`` last, so that no code depends on its wording. One table, ``KINDS``
in ``events``, says how each kind of event is shown. ``sentences`` has the wording, and ``values``
formats the times, settings and operations that other texts mention too.
"""
