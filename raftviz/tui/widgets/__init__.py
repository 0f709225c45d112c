"""Which panels are there?

This package contains the panels of the main screen, such as the cluster, the logs and the event
list, and their base class.
"""
