"""The families of fonts for the text of figures, titles and captions."""

from __future__ import annotations

FONTS = "'Liberation Sans', Helvetica, Arial, 'DejaVu Sans', 'Noto Sans', sans-serif"
"""The families of an image's text. The first three have the same widths."""
