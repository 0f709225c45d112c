"""What stands in the rows above and below the panels?"""
