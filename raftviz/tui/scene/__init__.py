"""How are servers, links and messages drawn? Pure functions from a view to a canvas."""
