"""Runs of PyMC models with a threshold and with a scan, against exact results."""

import numpy as np
import pytest

import drey

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
pytensor = pytest.importorskip("pytensor")
pt = pytensor.tensor

RUN = {"seed": 1, "progress": False}


def test_threshold():
    """The branch that is not selected is NaN for thresholds above 1, which have most of the posterior."""
    dose = np.linspace(1, 10, 30)
    y = np.sqrt(np.maximum(dose - 1.4, 0)) + 0.5 * np.random.default_rng(1).normal(size=30)
    with pm.Model():
        c = pm.Normal("c", 0, 3)
        pm.Normal("y", pt.switch(dose > c, pt.sqrt(dose - c), 0), 0.5, observed=y)
        found = drey.sample(**RUN).summary()["c"]
    grid = np.linspace(-5, 10, 3001)
    weights = np.exp(-(grid**2) / 18 - 2 * ((y - np.sqrt(np.maximum(dose - grid[:, None], 0))) ** 2).sum(1))
    assert abs(found["mean"] - np.average(grid, weights=weights)) < 5 * found["mcse_mean"] < 0.2


@pytest.mark.filterwarnings("ignore:Scan return signature")
@pytest.mark.long
def test_random_steps_with_a_window_in_float32():
    """Without data, the innovations of the sampled path and of the prior's draws are independent standard normals."""

    def step(t, history):
        z = pm.Normal.dist(history[t - 2 : t].mean(), 1)
        return (pt.set_subtensor(history[t], z), z), pm.pytensorf.collect_default_updates([z])

    def path(size):
        return pytensor.scan(step, [pt.arange(2, 6)], [pt.ones(6), None])[0][1]

    with pytensor.config.change_flags(floatX="float32"), pm.Model():
        pm.CustomDist("z", dist=path, shape=(4,))
        pm.Potential("flat", 0 * pytensor.scan(lambda x: x / 2, None, [pm.Normal("a")], n_steps=3)[0])
        post = drey.sample(**RUN)
        prior = np.asarray(post.prior["z"])
    for z in (post["z"], prior):
        history = np.c_[np.ones((z.size // 4, 2)), z.reshape(-1, 4)]
        innovations = history[:, 2:] - (history[:, :-2] + history[:, 1:-1]) / 2
        # 5 standard errors of a variance at an ESS of 1000.
        np.testing.assert_allclose(innovations.T @ innovations / len(history), np.eye(4), atol=5 * np.sqrt(2 / 1000))
