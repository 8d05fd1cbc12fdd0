"""Checks and measures drey on a GPU, beside NumPyro and BlackJAX. bench/README.md describes the parts and records."""
