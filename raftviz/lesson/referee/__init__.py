"""Does the cluster still agree with a step's text?

``effects`` reduces commands to what they do, ``moves`` compares that with what a task names,
``reads`` decides whether a read would spoil a step, ``states`` summarizes a cluster, and
``referee`` decides when a goal counts and what to report.
"""
