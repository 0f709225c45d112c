"""What is measured over many trials? Each trial runs a new cluster in simulated time."""
