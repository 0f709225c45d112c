"""How are the words of a command read?"""
