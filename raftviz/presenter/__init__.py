"""How is a lesson presented, to one reader or to a class?

``navigator`` takes the reader's presses. From where the reader stands, ``composition`` derives the
sheet, and ``presentation`` what the rest of the screen shows and hides. ``guides`` has all in which
lessons, classes, tours, quizzes and homework differ, and ``pages`` sets a sheet in cells.
"""
