"""How are events written as text and as JSON, and how is typed text normalized?

This package contains the event formatters, a JSON event parser, and helpers for typed text.
"""
