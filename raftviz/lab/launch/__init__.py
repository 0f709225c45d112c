"""How is a lab started and reached?

This package contains the ways to run a lab: in its own process, inside its client's process, as a
batch job, or as the playback of a recording.
"""
