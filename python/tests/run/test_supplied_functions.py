"""Models that need the functions and the run-time index checks that export adds to JAX, against exact posteriors."""

import numpy as np
import pytest

import drey

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
stats = pytest.importorskip("scipy.stats")
pt = pytest.importorskip("pytensor").tensor

RUN = {"chains": 2, "warmup": 300, "draws": 500, "seed": 1, "progress": False}


def assert_mean(post, name, values, log_weights):
    found = post.summary()[name]
    assert abs(found["mean"] - np.average(values, weights=np.exp(log_weights))) < 5 * found["mcse_mean"]


@pytest.mark.filterwarnings("ignore::drey.warnings.NonFiniteDrawsWarning")
@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_sampled_indices_out_of_range_are_rejected():
    table = np.array([0.5, 1.5, 4.0])
    with pm.Model():
        k, t = pm.DiscreteUniform("k", 0, 4), pm.Uniform("t", 0, 5)
        pm.Normal("y", pt.as_tensor(table)[k], 2, observed=3.0)
        pm.Normal("z", pt.as_tensor(table)[pt.floor(t).astype(int)], 2, observed=3.0)
        pm.Deterministic("next", pt.as_tensor(table)[k + 1])
        post = drey.sample(**RUN)
    assert post["k"].max() == 2 and post["t"].max() < 3
    assert np.array_equal(np.isnan(post["next"]), post["k"] == 2)
    assert_mean(post, "k", np.arange(3), stats.norm.logpdf(3, table, 2))
    assert_mean(post, "t", np.arange(3) + 0.5, stats.norm.logpdf(3, table, 2))


@pytest.mark.filterwarnings("ignore::drey.warnings.PriorDataConflictWarning")
def test_truncated_counts_and_kronecker_normal():
    counts, y = np.array([1, 4, 2, 7, 1, 3]), np.random.default_rng(1).normal(size=15)
    distance, other = np.subtract.outer(np.arange(5.0), np.arange(5.0)) ** 2, np.eye(3) + 0.5
    with pm.Model():
        visits = pm.NegativeBinomial.dist(mu=3.0, alpha=pm.LogNormal("shape", 0, 1))
        pm.Truncated("visits", visits, lower=1, observed=counts)
        kernel = pt.exp(-distance / pm.LogNormal("length", 0, 1))
        pm.KroneckerNormal("y", np.zeros(15), covs=[kernel, other], sigma=0.5, observed=y)
        post = drey.sample(**RUN)
    grid = np.exp(np.linspace(-6, 6, 201))
    prior, base = stats.norm.logpdf(np.log(grid)), stats.nbinom(grid, grid / (grid + 3))
    assert_mean(post, "shape", grid, prior + (base.logpmf(counts[:, None]) - base.logsf(0)).sum(0))
    covariances = [np.kron(np.exp(-distance / length), other) + 0.25 * np.eye(15) for length in grid]
    assert_mean(post, "length", grid, prior + [stats.multivariate_normal.logpdf(y, cov=c) for c in covariances])
