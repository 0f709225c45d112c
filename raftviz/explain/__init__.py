"""Why did an event happen, and what matters in a run?

This package derives causes, explanations, narration and statistics from a run's events.
"""
