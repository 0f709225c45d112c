"""How do messages travel between servers, and where are they delayed or dropped?"""
