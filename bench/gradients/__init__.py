"""The models of the suites that time gradients."""
