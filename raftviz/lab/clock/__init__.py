"""When does time advance?"""
