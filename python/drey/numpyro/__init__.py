"""A stand-in for numpyro.infer: `from drey.numpyro import MCMC, NUTS` samples with drey.

MCMC is drey's. Every other name, such as NUTS, Predictive or init_to_median, is numpyro.infer's own.
"""

from __future__ import annotations

from typing import Any

from drey import models

models._require("jax", "numpyro")

from drey.numpyro.mcmc import MCMC  # noqa: E402

__all__ = ["MCMC"]


def __getattr__(name: str) -> Any:
    import numpyro.infer

    if name.startswith("_"):
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(numpyro.infer, name)
