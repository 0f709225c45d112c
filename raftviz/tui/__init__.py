"""What does the user see, and what does a key do?

The Textual interface. It knows a lab only through ``raftviz.api``; see ``docs/architecture.md``.
"""
