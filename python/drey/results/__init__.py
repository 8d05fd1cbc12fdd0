"""The draws of a run, read from its directory."""

from __future__ import annotations

import os

from drey.results.figures import Plot, Report
from drey.results.posterior import Posterior
from drey.results.refits import Calibration, CrossValidation
from drey.results.summary import Summary

__all__ = ["Calibration", "CrossValidation", "Plot", "Posterior", "Report", "Summary", "open"]


def open(directory: str | os.PathLike[str]) -> Posterior:
    """Opens a run's directory, of any version of drey."""
    return Posterior(os.fspath(directory))
