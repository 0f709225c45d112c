"""Which shortcut does a key mean, and to which action is it bound?"""
