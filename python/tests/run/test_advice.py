"""Advice names constructs of the library that a model is written in, and following it solves the problem."""

import numpy as np
import pytest

import drey


def advised(model):
    post = drey.sample(model, kernel="nuts", seed=2, progress=False)
    return post, " ".join(post.summary().run["advice"])


def follow(bad, advice, good, name, mean):
    _, said = advised(bad)
    assert advice in said
    post, said = advised(good)
    assert said == ""
    row = post.summary()[name]
    assert abs(row["mean"] - mean) < 4 * row["mcse_mean"]


@pytest.fixture
def numpyro():
    numpyro = pytest.importorskip("numpyro")
    numpyro.enable_x64()
    return numpyro


@pytest.mark.filterwarnings("ignore::drey.warnings.StepHalvingWarning")
def test_a_funnel_in_numpyro(numpyro):
    import jax.numpy as jnp

    dist = numpyro.distributions

    def bad():
        numpyro.sample("x", dist.Normal(0, jnp.exp(numpyro.sample("v", dist.Normal(0, 3)) / 2)).expand([9]))

    def good():
        tau = jnp.exp(numpyro.sample("v", dist.Normal(0, 3)) / 2)
        numpyro.deterministic("x", tau * numpyro.sample("z", dist.Normal(0, 1).expand([9])))

    follow(
        bad,
        advice='write x non-centred, with a standard normal z: numpyro.deterministic("x", mu + tau * z)',
        good=good,
        name="v",
        mean=0,
    )


def test_a_wall_in_numpyro(numpyro):
    import jax.numpy as jnp

    dist = numpyro.distributions

    def bad():
        numpyro.factor("positive", jnp.where(numpyro.sample("x", dist.Normal(0, 1)) > 0, 0.0, -jnp.inf))

    follow(
        bad,
        advice="use distributions with that boundary (dist.HalfNormal, dist.TruncatedNormal)",
        good=lambda: numpyro.sample("x", dist.HalfNormal(1)),
        name="x",
        mean=np.sqrt(2 / np.pi),
    )


@pytest.mark.filterwarnings("ignore::drey.warnings.StepHalvingWarning")
def test_a_funnel_in_pymc():
    pm = pytest.importorskip("pymc")
    with pm.Model() as bad:
        pm.Normal("x", 0, pm.math.exp(pm.Normal("v", 0, 3) / 2), shape=9)
    with pm.Model() as good:
        pm.Deterministic("x", pm.math.exp(pm.Normal("v", 0, 3) / 2) * pm.Normal("z", 0, 1, shape=9))
    follow(bad, advice='standard normal z: pm.Deterministic("x", mu + tau * z)', good=good, name="v", mean=0)


def test_a_wall_in_pymc():
    pm = pytest.importorskip("pymc")
    with pm.Model() as bad:
        pm.Potential("positive", pm.math.switch(pm.Normal("x", 0, 1) > 0, 0.0, -np.inf))
    with pm.Model() as good:
        pm.HalfNormal("x", 1)
    follow(
        bad,
        advice="use distributions with that boundary (pm.HalfNormal, pm.Truncated)",
        good=good,
        name="x",
        mean=np.sqrt(2 / np.pi),
    )


def test_heavy_tails_in_pymc():
    pm = pytest.importorskip("pymc")
    with pm.Model() as bad:
        pm.Cauchy("x", 0, 1, shape=6)
    with pm.Model() as good:
        pm.StudentT("x", nu=4, shape=6)
    follow(bad, advice='use a lighter-tailed prior, such as pm.StudentT("x", nu=4, …)', good=good, name="x[0]", mean=0)


def test_a_wall_in_jax(numpyro, tmp_path):
    import jax.numpy as jnp

    from drey_export import log_density

    def density(p):
        return jnp.where(p["x"] > 0, -p["x"], -jnp.inf)

    bad, good = str(tmp_path / "bad.drey"), str(tmp_path / "good.drey")
    log_density(density, {"x": ((), "real")}, path=bad)
    log_density(density, {"x": ((), "positive")}, path=good)
    follow(bad, advice="use priors or constraints with that boundary", good=good, name="x", mean=1)
