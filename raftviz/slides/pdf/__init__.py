"""How does a deck become a PDF with real text?

``content`` and ``prose`` encode the pages as JSON, ``deck.typ`` and ``text.typ`` lay them out, and
``typesetter`` runs Typst, with the ``families`` of fonts that suit the deck's ``language``. Text
reaches Typst only as data. The templates read no file of the user's, and import no package, which
Typst would download. ``fonts/`` holds a sans-serif font, because Typst has none.
"""
