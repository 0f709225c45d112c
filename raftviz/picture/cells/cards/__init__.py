"""How does each size of card draw a server's ``Face``?"""
