"""What does a command do?

This package contains a handler for each family of the commands that ``raftviz.commands`` parses.
"""
