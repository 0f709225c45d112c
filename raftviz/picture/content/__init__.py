"""What does a picture say about servers, sides, majorities, entries and requests?

These modules know no canvas and no position. Where the room for a text is unknown, they
give its *forms*: several wordings, of which a drawer takes one that fits.
"""
