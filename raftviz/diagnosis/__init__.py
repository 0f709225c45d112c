"""What went wrong, and why?

``checker`` turns violations into verdicts. It leaves their explanation to ``native`` or to
``programs``, depending on the kind of server. ``rpcs`` explains a violation by messages alone, and
``stalls`` finds the faults that stop any cluster's progress. If no fault does, ``liveness_bugs``
finds the program's mistake. Both use the definitions of ``progress``.
``deliveries`` records the messages for all that need them.

A program's own text, such as a stack trace, is parsed once, where it enters:
``raftviz.lab.maelstrom.findings`` reads its messages, ``programs.lines`` the lines of its acts, and
``raftviz.script.crashes`` its last output.
"""
