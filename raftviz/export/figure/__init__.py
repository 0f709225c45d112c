"""The fonts of exported images: raftviz's own symbols, and what the installed fonts lack."""
