"""How do the ends of a connection authenticate each other, by secret or by certificate?

This package contains the handshake, TLS, the readers of secrets and certificates, and the cluster's
certificate authority.
"""
