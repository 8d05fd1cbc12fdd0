"""The benchmark of large multilevel, spatial and time-series posteriors; bench/README.md describes it."""
