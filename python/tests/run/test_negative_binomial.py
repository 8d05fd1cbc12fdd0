"""The exported negative binomial distributions near their Poisson limit, where NumPyro's own have lost their digits."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
import pytest

import drey

numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
dist = numpyro.distributions

FORMS: dict[str, Callable[[Any, float], Any]] = {
    "mean": lambda mean, k: dist.NegativeBinomial2(mean, k),
    "zero-inflated": lambda mean, k: dist.ZeroInflatedNegativeBinomial2(mean, k, gate=0.1),
}


@pytest.mark.parametrize("form", FORMS)
def test_the_poisson_limit(form: str) -> None:
    """The mean has the conjugate posterior of a Poisson model. No count is 0, so the gate only adds a constant."""
    counts = np.array([3, 7, 4, 9, 5, 6])

    def model(y: Any) -> None:
        mean = numpyro.sample("mean", dist.Gamma(2.0, 1.0))
        numpyro.sample("y", FORMS[form](mean, 1e20), obs=y)

    draws = drey.sample(model, counts, seed=1, progress=False)["mean"]
    shape, rate, ess = 2 + counts.sum(), 1 + len(counts), 400
    assert draws.mean() == pytest.approx(shape / rate, abs=4 * np.sqrt(shape / ess) / rate)
