"""How does a past moment become the present?"""
