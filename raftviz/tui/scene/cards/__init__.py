"""Server cards: what a card says (``face``), and how each size of card draws it."""
