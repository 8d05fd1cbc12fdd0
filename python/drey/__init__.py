"""drey: MCMC for Bayesian models, as a program that Python runs.

sample draws from the posterior of a model here or on a cluster, submit begins a run on a cluster and returns at once, open reads a
run's directory, fit approximates a posterior, formula samples y ~ x + (1 | g), sample_each fits one model to many data sets.
runs lists runs, and resume and extend continue one.
The manual is docs/models/python.md of drey's sources.
"""

from __future__ import annotations

import importlib
import os
from typing import TYPE_CHECKING, Any

from drey import meridian as meridian
from drey import pymc as pymc
from drey import warnings as warnings
from drey._version import __version__ as __version__
from drey.blackbox import BlackBox
from drey.cluster import Run, submit
from drey.each import sample_each
from drey.errors import Error, InputError, ModelError, OptionError, briefly
from drey.flags import describe as options
from drey.formulas import formula
from drey.models import LogDensity
from drey.results.refits import compare
from drey.sampling import fit, prior, sample
from drey.stored import extend, resume, runs

if TYPE_CHECKING:
    from drey.results import Posterior

__all__ = ["BlackBox", "Error", "InputError", "LogDensity", "ModelError", "OptionError", "Run", "compare", "extend", "fit", "formula", "open", "options", "prior", "resume", "runs", "sample", "sample_each", "submit"]


@briefly
def open(directory: str | os.PathLike[str]) -> Posterior:
    """Opens the directory of a run, whatever made it: this package, drey's command line, or an earlier version.

    A string such as "s3://bucket/runs/first" or "gs://…" opens a run in object storage.
    """
    from drey import results

    return results.open(directory)


def __getattr__(name: str) -> Any:
    """Imports drey.numpyro on first use, since that imports JAX."""
    if name == "numpyro":
        return importlib.import_module("drey.numpyro")
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
