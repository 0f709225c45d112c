"""What is measured over many trials?

This package parses an experiment, runs each of its trials on a new cluster in simulated time, and
presents the results as a table, a chart and a CSV file.
"""
