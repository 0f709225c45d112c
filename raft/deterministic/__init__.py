"""How does a server run in simulated time, so that a seed reproduces a run?"""
