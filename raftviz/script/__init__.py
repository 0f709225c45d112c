"""How is a file of commands played?"""
