"""The timeline: the run so far, in one row or in a row per server. A click travels to that time."""
