"""How does a viewer talk to a lab?

A viewer is any client of a lab: the explorer, the script runner, ``raftviz do``. Start with the
``Lab`` protocol in ``lab``.
"""
