"""A slow disk for a server in simulated time."""

from raft.clock import VirtualClock, simulated_host


def delay_saves(store, *durations):
    """Make the next saves of a store take these simulated seconds."""
    save, remaining = store.save, list(durations)

    def slow_save(*arguments):
        if remaining:
            simulated_host().extend_background(VirtualClock(), remaining.pop(0), lambda: None)
        save(*arguments)

    store.save = slow_save
