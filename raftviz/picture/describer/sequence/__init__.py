"""Describes a page's news as a sequence diagram, in place of the cluster's state."""
