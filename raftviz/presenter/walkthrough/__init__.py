"""How is a walkthrough presented?

``navigator`` takes the presses. ``playback`` leads the lab's cluster through the script, and
``departure`` notices when it leaves. ``visits`` shows earlier scenes, and ``captions`` words them.
"""
