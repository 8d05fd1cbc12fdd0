"""The benchmark of the time to convergence against the number of cores; bench/README.md describes it."""
