"""Where does a server run: in a process of its own, or inside the lab's process?

This package contains a backend for each choice, and the code that starts and drives the servers.
"""
