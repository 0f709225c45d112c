"""What is shown in the rows above and below the panels?"""
