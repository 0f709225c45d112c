"""Which panels does the screen show at its size, and where?"""
