"""What do committed commands do? The state machine interface, its wrappers and two examples."""
