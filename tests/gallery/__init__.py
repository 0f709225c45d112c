"""Pictures of the explorer in typical situations, for judging a visual change by eye."""
