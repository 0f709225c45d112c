"""At which address does a server reach each peer?

This package contains the code that opens links to peers, follows peers that change their address,
and measures round-trip times.
"""
