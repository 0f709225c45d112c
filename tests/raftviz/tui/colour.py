"""WCAG contrast, and colour differences as seen with a colour vision deficiency."""

import math

DEFICIENCIES = {
    "none": ((1, 0, 0), (0, 1, 0), (0, 0, 1)),
    "protanopia": ((0.152, 1.053, -0.205), (0.115, 0.786, 0.099), (-0.004, -0.048, 1.052)),
    "deuteranopia": ((0.367, 0.861, -0.228), (0.280, 0.673, 0.047), (-0.012, 0.043, 0.969)),
    "tritanopia": ((1.256, -0.077, -0.179), (-0.078, 0.931, 0.148), (0.005, 0.691, 0.304)),
}
"""Matrices on linear RGB at full severity, from Machado, Oliveira and Fernandes (2009)."""
_XYZ = ((0.4339, 0.3762, 0.1899), (0.2126, 0.7152, 0.0722), (0.0177, 0.1095, 0.8728))
"""From linear sRGB to XYZ, relative to the white point."""


def _linear(colour):
    channels = (int(colour[i : i + 2], 16) / 255 for i in (1, 3, 5))
    return [c / 12.92 if c <= 0.04045 else ((c + 0.055) / 1.055) ** 2.4 for c in channels]


def _times(matrix, vector):
    return [min(max(sum(a * b for a, b in zip(row, vector, strict=True)), 0), 1) for row in matrix]


def luminance(colour):
    """Return the relative luminance of ``#RRGGBB``."""
    return _times(_XYZ, _linear(colour))[1]


def contrast(style):
    """Return the contrast ratio between a style's foreground and background."""
    low, high = sorted(luminance(c.get_truecolor().hex) for c in (style.color, style.bgcolor))
    return (high + 0.05) / (low + 0.05)


def difference(first, other, deficiency):
    """Return the CIE76 difference of two colours. About 2 is just noticeable."""

    def lab(colour):
        seen = _times(_XYZ, _times(DEFICIENCIES[deficiency], _linear(colour)))
        x, y, z = (t ** (1 / 3) if t > 0.008856 else 7.787 * t + 16 / 116 for t in seen)
        return 116 * y - 16, 500 * (x - y), 200 * (y - z)

    return math.dist(lab(first), lab(other))
