"""What does the figure of a cluster show? ``cluster.diagram_of`` answers with a ``Diagram``.

A figure shows what is abnormal, what is news, and what the page's subject or marks name. ``focus``
holds these, with what a lesson hides. The facts and their words come from ``content``.
"""
