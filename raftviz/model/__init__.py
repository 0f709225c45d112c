"""What is known of the cluster at one moment, and is it correct?

This package contains the events, the cluster state built from them, and the checkers, none of which
does IO.
"""
