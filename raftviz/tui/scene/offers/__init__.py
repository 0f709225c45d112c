"""What can the user do to the cluster on screen, without typing?"""
