"""What can a condition ask about a cluster?"""
