"""How does a Markdown file become a ``Lesson``?

``parser`` is the entry. ``sections`` divides the file, ``front_matter`` and ``steps`` read its
parts, and ``commands`` validates the commands and conditions in both. ``formats`` says what each
format allows, and ``outline`` reads only what a list of lessons shows.
"""
