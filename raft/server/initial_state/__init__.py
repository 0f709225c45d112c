"""Makes all servers start from one state, and keeps any other state that a server has."""
