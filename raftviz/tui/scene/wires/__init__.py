"""How do messages and link faults appear between the cards?

``routes`` finds the wires, ``traffic`` decides what is shown on them, ``chips`` keeps the labels
apart, ``faults`` names broken links, ``counts`` reports what has no wire, and ``paint`` draws.
"""
