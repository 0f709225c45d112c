"""Which stages of a course does a Raft implementation pass? This is ``raftviz check``.

``course`` lists the stages and their scenarios, ``run`` plays them, and ``report`` shows results.
"""
