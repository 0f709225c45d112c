"""What is checked during a run, and at its end?"""
