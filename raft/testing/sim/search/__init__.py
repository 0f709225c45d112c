"""How are many seeds run, and a failure shrunk and reported?"""
