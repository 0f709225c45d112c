"""What is in each file of a data directory?"""
