"""Tests whether two runs have the same posterior means and standard deviations, within Monte Carlo error.

Each difference is divided by its standard error, and is then nearly Student's t if the runs agree. By Bonferroni's
inequality, the largest exceeds the threshold with a probability of at most FALSE_ALARM, however they are correlated.
"""

from typing import NamedTuple

import numpy as np
from bench.gpu.children import Failure
from bench.gpu.records import Record
from bench.runner import estimators
from bench.runner.records import rounded
from bench.structured.simulate import Array
from scipy import special

FALSE_ALARM = 1e-4  # of one case, so the 40 cases of a part raise one in 250 runs

# A sum of autocorrelations over M lags of N draws has about N / 2M degrees of freedom, and M is at most about five
# autocorrelation times.
ESS_PER_FREEDOM = 10

# Chains that have not mixed have large standard errors, and would agree with anything.
MAX_R_HAT = 1.05  # as in drey doctor --bench
MIN_ESS = 100  # from here on a standard error is reliable (Vehtari et al. 2021)


class Moments(NamedTuple):
    values: Array  # [2, parameter]: means and standard deviations
    errors: Array  # their Monte Carlo standard errors
    ess: float  # the least, of a mean
    r_hat: float  # the largest


def moments(draws: Array) -> Moments:
    """Takes draws [chain, draw, parameter]. A parameter that is constant or not finite makes r_hat NaN."""
    x = estimators.split(np.moveaxis(draws, 2, 0).astype(float))
    with np.errstate(all="ignore"):
        mean = x.mean(axis=(1, 2))
        squares = (x - mean[:, None, None]) ** 2
        sd = np.sqrt(squares.mean(axis=(1, 2)))
        ess = estimators.ess(x)
        variance_error = squares.std(axis=(1, 2)) / np.sqrt(estimators.ess(squares))
        errors = np.array([sd / np.sqrt(ess), variance_error / (2 * sd)])  # the second by the delta method
        return Moments(np.array([mean, sd]), errors, float(ess.min()), float(estimators.r_hat(x).max()))


def threshold(comparisons: int, ess: float) -> float:
    """Takes the ESS of both runs together, which says how well their standard errors are known."""
    return float(-special.stdtrit(ess / ESS_PER_FREEDOM, FALSE_ALARM / (2 * comparisons)))


def check(draws: Array, reference: Array, facts: Record) -> None:
    """Adds the comparison to the facts, and raises Failure unless both runs have mixed and agree."""
    ours = moments(draws)
    theirs = moments(reference)
    facts |= {"ess": rounded(ours.ess), "r_hat": rounded(ours.r_hat)}
    for name, run in (("the run", ours), ("the reference", theirs)):
        if not (run.r_hat <= MAX_R_HAT and run.ess >= MIN_ESS):
            raise Failure(f"{name} has not mixed: R-hat {run.r_hat:.3f}, ESS {run.ess:.0f}")
    differences = np.abs(ours.values - theirs.values) / np.hypot(ours.errors, theirs.errors)
    worst = np.unravel_index(differences.argmax(), differences.shape)
    limit = threshold(differences.size, ours.ess + theirs.ess)
    facts |= {"comparisons": differences.size, "difference": rounded(differences[worst]), "threshold": rounded(limit)}
    if not differences[worst] <= limit:
        raise Failure(
            f"the {('mean', 'SD')[worst[0]]} of parameter {worst[1]} is {ours.values[worst]:.5g}, and "
            f"{theirs.values[worst]:.5g} in the reference: {differences[worst]:.1f} standard errors apart"
        )
