"""What can be made of a recording?"""
