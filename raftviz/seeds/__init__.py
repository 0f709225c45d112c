"""Which seed breaks the cluster?

This package implements ``raftviz seeds``, which runs a whole cluster under the random faults of
each seed and shrinks a failing run to a short script.
"""
