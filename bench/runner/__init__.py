"""The benchmark runner. bench/README.md describes its suites, its records and its method."""
