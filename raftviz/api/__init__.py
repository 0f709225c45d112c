"""How does a viewer (a client such as the explorer or ``raftviz do``) talk to a lab?

This package contains the ``Lab`` protocol, a socket client that implements it, and the lab's
options.
"""
