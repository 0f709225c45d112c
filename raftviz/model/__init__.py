"""What is known of the cluster at one moment, and is it correct? This package does no IO."""
