"""How are the arguments of a command parsed?"""
