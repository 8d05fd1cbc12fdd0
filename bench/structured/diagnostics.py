"""Selects the measured parameters, and computes their effective sample sizes and R-hat with ArviZ."""

import warnings
from types import ModuleType
from typing import NamedTuple

import numpy as np
from bench.structured.simulate import Array

GLOBAL_SIZE = 100  # a site of at most this size is global: coefficients, scales and the levels of small factors
LOCAL_SAMPLE = 200


class Diagnostics(NamedTuple):
    ess: float  # the least bulk, tail or folded ESS
    r_hat: float  # the largest
    means: list[float]
    errors: list[float]  # Monte Carlo standard errors of the means


class Stuck(Exception):
    """A parameter is constant or NaN throughout a chain."""


def arviz() -> ModuleType:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", FutureWarning)  # announces ArviZ 1.0
        import arviz as az
    return az


def select(sites: list[Array]) -> Array:
    """Returns [chain, draw, parameter]: all global parameters, then evenly spaced elements of each local site."""
    flat = [site.reshape(*site.shape[:2], -1) for site in sites]
    local = [site for site in flat if site.shape[2] > GLOBAL_SIZE]
    selected = [site for site in flat if site.shape[2] <= GLOBAL_SIZE]
    for i, site in enumerate(local):
        share = len(range(i, LOCAL_SAMPLE, len(local)))
        selected.append(site[:, :, np.linspace(0, site.shape[2] - 1, share).astype(int)])
    return np.concatenate(selected, axis=2)


def diagnose(draws: Array) -> Diagnostics:
    """Diagnoses draws [chain, draw, parameter].

    The folded ESS is that of |x - median| (Vehtari et al. 2021). Antithetic draws raise the bulk ESS but not this one.
    """
    az, parameters = arviz(), np.moveaxis(draws, 2, 0)
    # ArviZ reports the number of draws as the ESS of a constant, but such a run has not sampled at all.
    if not np.all(np.ptp(draws, axis=1) > 0):
        raise Stuck
    ess = min(az.ess(x, method=method) for x in parameters for method in ("bulk", "tail", "folded"))
    chains = parameters
    if len(draws) == 1:  # ArviZ needs two chains, so it gets the halves
        chains = parameters[:, 0, : draws.shape[1] // 2 * 2].reshape(len(parameters), 2, -1)
    r_hat = max(az.rhat(x) for x in chains)
    errors = [float(az.mcse(x).item()) for x in parameters]
    return Diagnostics(float(ess), float(r_hat), draws.mean(axis=(0, 1)).tolist(), errors)


def marginals(sites: list[Array]) -> list[list[float]]:
    """Returns [value, Monte Carlo standard error] of each global parameter's mean, sd, 5 % and 95 % quantile."""
    az, estimates = arviz(), []
    for x in np.moveaxis(select([site for site in sites if site[0, 0].size <= GLOBAL_SIZE]), 2, 0):
        # The sd's error is by the delta method. ArviZ's own (method="sd") raises TypeError with recent NumPy.
        estimates += [(x.mean(), az.mcse(x)), (x.std(), az.mcse((x - x.mean()) ** 2) / (2 * x.std()))]
        estimates += [(np.quantile(x, p), az.mcse(x, method="quantile", prob=p)) for p in (0.05, 0.95)]
    return [[float(value), np.asarray(error).item()] for value, error in estimates]
