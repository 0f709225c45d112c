"""How are lessons and walkthroughs shown?"""
