"""What does a running cluster consist of? Its hosts, supervisor, clients and event stream."""
