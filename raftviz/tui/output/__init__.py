"""How does a frame reach a terminal, a guest or a file?"""
