"""What does a simulated cluster consist of?"""
