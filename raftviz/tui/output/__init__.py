"""How does a frame reach a terminal, a guest or a file, and which input is a key?

This is the only package that uses private names of Textual, and the reason why ``pyproject.toml``
pins Textual to one minor version. Review it before raising that version.
"""
