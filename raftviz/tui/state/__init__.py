"""What state does the screen keep, and how do events and keys change it?"""
