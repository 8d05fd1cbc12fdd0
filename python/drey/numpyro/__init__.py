"""A stand-in for numpyro.infer: `from drey.numpyro import MCMC, NUTS` samples with drey.

MCMC is drey's. Every other name, such as NUTS, Predictive or init_to_median, is numpyro.infer's own.
"""

from __future__ import annotations

from typing import Any

from drey import models

models._require("jax", "numpyro")

import numpyro.infer  # noqa: E402

from drey.numpyro.mcmc import MCMC  # noqa: E402

__all__ = ["MCMC"]
__all__ += [name for name in numpyro.infer.__all__ if name != "MCMC" and hasattr(numpyro.infer, name)]


def __getattr__(name: str) -> Any:
    if name.startswith("_"):
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(numpyro.infer, name)
