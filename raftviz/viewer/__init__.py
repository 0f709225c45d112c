"""What does a viewer know, and how do events and keys change that?

``screen`` has the ``ScreenState``, from which every picture is drawn. It holds each ``Moment`` that
is folded from events, and what the user has chosen. ``time_travel`` moves it through the past,
and ``keys`` is the table of keys.

``stall_watch`` decides when a stall replaces the caption: never while the caption reports a turning
point.
"""
