"""Makes a deck of a lesson.

``takes`` plays the steps as ``raftviz lesson check`` does, ``pictures`` draws them as class mode
does, and ``pages`` gives each stage its text. ``experiment`` and ``prose`` word that text for an
audience that has no keyboard.
"""
