"""Makes all servers start from one state, and keeps any other state that a server has.

The leader logs each step of the founders' comparison as a no-op, which outlasts restarts::

    the reports at the founding ──────────────────────▶ DIFFER
    a command; in a dispute, also a read ──▶ ASK ──┬──▶ DIFFER   a dispute: requests are refused
                                                   ├──▶ EQUAL    data may still be loaded
                                                   └──▶ AGREED   the first command follows
"""
