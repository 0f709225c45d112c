"""How does raftviz meet the user's shell, text files and installation?"""
