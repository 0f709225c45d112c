"""Which colours do the screen and slides have, and how wide is a text in cells?

``theme`` has each theme's colours, and ``palette`` mixes styles from them. ``graphemes``,
``widths`` and ``wrapping`` measure text. Nothing here draws.
"""
