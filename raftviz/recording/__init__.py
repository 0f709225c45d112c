"""How is a run stored, and how is it replayed?"""
