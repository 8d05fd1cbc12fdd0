"""The posteriors on which the time to convergence is measured against the number of cores."""
