"""How does a viewer talk to a lab?"""
