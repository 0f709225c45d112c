"""What can the user do to the cluster on screen, without typing?

One table supplies the menus, their entries in the palette, and the web page's buttons.
"""
