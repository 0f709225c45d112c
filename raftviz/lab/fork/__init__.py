"""How is a run forked? A second lab replays it up to a past moment and replaces the first."""
