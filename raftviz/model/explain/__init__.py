"""Why did an event happen, and what matters in a run?"""
