"""How does a program keep its standard streams usable?

``streams`` prepares streams that are closed or cannot encode Unicode.
"""
