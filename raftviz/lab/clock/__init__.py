"""When does simulated time advance, and how is it paced against real time?"""
