"""What is shown in the rows above and below the panels?

This package contains the header, the status line, the command line with its hint, and the footer.
"""
