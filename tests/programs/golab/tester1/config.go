package tester

import "example.invalid/charts"

// Config stands in for all that only the course's tests need.
type Config struct{ chart charts.Chart }
