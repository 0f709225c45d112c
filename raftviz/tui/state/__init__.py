"""What does the screen remember?"""
