"""What does the user see, and what does a key do?

The Textual interface. It knows a lab only through ``raftviz.api``; see ``docs/architecture.md``.

A frame takes these steps:

1. ``Explorer.frame`` folds a batch of events into the ``ScreenState``, from which all panels draw.
2. If the size or the ``Situation`` has changed, ``layout`` assigns the regions again.
3. ``Panels.animate`` draws the cluster in every frame, and the text panels in rotation.
4. ``raftviz.picture.cells`` places the cards and wires. Neither depends on roles or traffic, so an
   election moves no card and no wire.
5. ``output.cells`` sends only the cells that differ from the previous frame.

Each key, click or paste is handled before the next is routed. Only the repeats of a held key, and
late keys before Ctrl-C, are skipped. Opening or closing a ``Dialog`` twice has no effect. The
explorer outlives its lab, reports the cause, and can continue in a new lab.

For guests with upright phones, ``phone_pictures`` draws the cluster and the logs a second time,
narrower, into rows of the ``Mirror`` below the screen.
"""
