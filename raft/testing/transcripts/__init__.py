"""How is an exchange between cores written as a text file, replayed and compared?"""
