"""What has the user chosen for the screen, and how is it remembered?"""
