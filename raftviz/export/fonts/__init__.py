"""Which fonts set the text of an exported image?

``families`` names the installed fonts to use, and ``missing`` finds the characters that they lack.
``symbols`` has raftviz's own signs, which ``truetype`` encodes as a font.
"""
