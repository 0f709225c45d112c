"""How does a deck become a PDF with real text?

``content`` and ``prose`` encode the pages as JSON, ``deck.typ`` lays them out, and ``typesetter``
runs Typst. Text reaches Typst only as data, and the template neither reads a file nor imports a
package. ``fonts/`` holds the sans-serif font that Typst lacks.
"""
