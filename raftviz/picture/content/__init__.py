"""What does a picture say about servers, sides, majorities, entries and requests?

These modules know no canvas and no position. They return facts, which each drawer words.
A text that the drawers share comes in *forms*: several wordings, of which each takes one that fits.
"""
