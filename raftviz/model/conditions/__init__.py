"""What can a condition ask about a cluster?

This package compiles conditions (CEL expressions on the cluster's state) and defines their
variables.
"""
