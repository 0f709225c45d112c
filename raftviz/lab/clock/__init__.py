"""When does simulated time advance, and how is it paced against real time?

This package contains the scheduler that advances simulated time, and the cluster's clock, which the
user can freeze.
"""
