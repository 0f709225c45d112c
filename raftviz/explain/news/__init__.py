"""What does a recent event mean now?

``dispatch`` picks the events that are ``News`` (see ``item``), and has a table of the function
that states each kind. Those functions are in ``faults``, ``elections``, ``logs`` and ``network``.
"""
