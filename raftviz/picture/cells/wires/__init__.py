"""How do messages and link faults appear between the cards?

A *wire* is the line between two cards, and a *route* is one direction of it. A *chip* is the label
of a message, which travels along its route.

- Once for each seating: ``router`` finds one path on the grid, ``paths`` chooses paths that avoid
  each other, ``routes`` turns them into wires, and ``spots`` measures where chips fit on those.
- In each frame: ``faults`` picks broken links, ``traffic`` decides what the wires show, ``chips``
  keeps the labels apart, ``counts`` reports what has no wire, and ``paint`` draws.
"""
