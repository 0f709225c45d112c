"""How does a script or a recording become pages or an animation for a lecture?

A script first runs at full speed. ``playback`` then paces its events, or a recording's, twice: for
``speed`` to fit the length, and to record the frames. ``milestones`` divides a run without scenes
into pages. A page has a figure, and the frames of an animation have the explorer's cells.
"""
