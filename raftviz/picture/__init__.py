"""What does the picture of a cluster show, and how is that drawn?

``content`` works out each fact and its wording once. ``cells`` draws them in a terminal's cells.
For slides, ``describer`` chooses among them, and ``figure`` draws the result as SVG.
"""
