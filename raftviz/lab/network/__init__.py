"""How do messages travel between servers, and where are they delayed or dropped?

This package contains the proxy that carries every connection, and the rules of each link.
"""
