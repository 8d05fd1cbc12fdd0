"""Selects the monitored parameters, and diagnoses every tool's draws in the same way."""

import numpy as np
from bench.runner import estimators
from bench.runner.records import Result, rounded
from bench.structured.posteriors import Sites
from bench.structured.simulate import Array

GLOBAL_SIZE = 100  # a site of at most this size is global: coefficients, scales and the levels of small factors
LOCAL_SAMPLE = 200
RECORDED_MEANS = 8
ROUNDING = 1e-5  # relative; the diagonal of a correlation matrix varies by less, even in single precision


def is_constant(x: Array) -> Array:
    """Tests each parameter of draws [chain, draw, parameter]. A constant may be infinite, as log(0) is, but not NaN."""
    return np.isclose(x.min((0, 1)), x.max((0, 1)), rtol=ROUNDING, atol=0)


def varying(sites: Sites) -> list[Array]:
    """Returns the sites in the order of their names, without constants such as the zeros of a Cholesky factor."""
    flat = (site.reshape(*site.shape[:2], -1) for site in (sites[name] for name in sorted(sites)) if site.size)
    kept = (x[:, :, ~is_constant(x)] for x in flat)
    return [site for site in kept if site.size]


def select(sites: list[Array]) -> Array:
    """Returns [chain, draw, parameter]: all global parameters, then evenly spaced elements of each local site."""
    flat = [site.reshape(*site.shape[:2], -1) for site in sites]
    local = [site for site in flat if site.shape[2] > GLOBAL_SIZE]
    selected = [site for site in flat if site.shape[2] <= GLOBAL_SIZE]
    for i, site in enumerate(local):
        share = len(range(i, LOCAL_SAMPLE, len(local)))
        selected.append(site[:, :, np.linspace(0, site.shape[2] - 1, share).astype(int)])
    return np.concatenate(selected, axis=2)


def diagnose(draws: Array) -> Result:
    """Diagnoses draws [chain, draw, parameter], and records a few means, by which tools are compared.

    The folded ESS is that of |x - median| (Vehtari et al. 2021). Antithetic draws raise the bulk ESS but not this one.
    """
    # A constant would have the ESS of independent draws, but such a run has not sampled at all.
    if not np.all(np.ptp(draws, axis=(0, 1)) > 0):
        return {"problem": "stuck"}
    x = np.ascontiguousarray(np.moveaxis(draws, 2, 0), dtype=float)
    some = x[np.unique(np.linspace(0, len(x) - 1, RECORDED_MEANS).astype(int))]
    with np.errstate(all="ignore"):
        bulk, folded = (estimators.rank_normalised(estimators.split(y)) for y in (x, estimators.folded(x)))
        r_hat = np.fmax(estimators.r_hat(bulk), estimators.r_hat(folded)).max()
        least = np.minimum(estimators.ess(bulk), estimators.tail_ess(x)).min(), estimators.ess(folded).min()
        errors = some.std(axis=(1, 2)) / np.sqrt(estimators.ess(estimators.split(some)))
    if not np.isfinite([*least, r_hat]).all():
        return {"problem": "stuck"}
    means = [[rounded(y.mean(), 6), rounded(error, 2)] for y, error in zip(some, errors, strict=True)]
    return {"ess": int(least[0]), "folded_ess": int(least[1]), "r_hat": rounded(r_hat, 6), "means": means}
