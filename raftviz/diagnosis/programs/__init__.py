"""Judges Maelstrom programs by the states that they report.

``servers`` assembles the verdicts. ``reports`` checks Figure 2, with ``deletions`` and ``inboxes``.
``followers`` checks that no follower commits what no leader has.
``acts`` traces a violation of Figure 3 back to its cause, which may be one of the ``losses``.
``advice`` and ``lines`` end a verdict with what the program has said about that very act.

A violation often appears long after its cause, the *act*: one server's wrong vote, commit or
deletion. ``acts`` and ``writes`` report only after a violation, so they never accuse a correct
program.
"""
