"""Which primitives do panels draw with? The canvas, geometry, layout and colours."""
