"""What do commands act on?"""
