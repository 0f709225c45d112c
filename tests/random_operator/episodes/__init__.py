"""What the meddling operator does. Each episode ends with a cluster whose members all count."""
