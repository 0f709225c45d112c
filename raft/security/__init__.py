"""How do the ends of a connection authenticate each other, by secret or by certificate?"""
