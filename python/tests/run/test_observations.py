"""What the sites of Python models observed, and their other data, come back with the results."""

import numpy as np
import pytest

import drey

YEARS = np.arange(2001, 2021)


def test_pymc():
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    x, y = np.linspace(-1, 1, 20), np.arange(20) % 3
    with pm.Model(coords={"year": YEARS}) as model:
        slope = pm.Normal("slope")
        pm.Poisson("y", pm.math.exp(slope * pm.Data("x", x, dims="year")), observed=y, dims="year")
    post = drey.sample(model, chains=2, draws=50, seed=1, progress=False)
    assert np.array_equal(post.observed_data["y"], y) and np.array_equal(post.constant_data["x"], x)
    predicted = post["posterior_predictive"]["y"]
    assert predicted.shape == (2, 50, 20)
    if hasattr(predicted, "coords"):
        assert np.array_equal(predicted.coords["year"], YEARS)


def test_numpyro():
    """Masks hide nothing, nor supports that a latent value moves; what a latent value is in was not observed."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    dist = numpyro.distributions

    def model(y, seen, u):
        top = numpyro.sample("top", dist.HalfNormal(9))
        with numpyro.plate("row", 20), numpyro.handlers.mask(mask=seen):
            numpyro.sample("y", dist.Normal(top, 1), obs=y)
        numpyro.sample("u", dist.Uniform(0, 5 + top), obs=u)
        numpyro.sample("shifted", dist.Normal(0, 1), obs=u[0] - top)

    y, seen, u = np.linspace(0, 1, 20), np.arange(20) % 3 > 0, np.arange(3.0)
    post = drey.sample(model, y, seen, u, chains=2, draws=50, seed=1, progress=False)
    observed = post.observed_data
    assert np.array_equal(observed["y"], y) and np.array_equal(observed["u"], u) and np.isnan(observed["shifted"])
    assert np.array_equal(post.constant_data["seen"], seen)
    assert post.log_likelihood["y"].shape == (2, 50, 13)


def test_log_density():
    """A log density as a whole observes nothing that is known, and says so where predictions are wanted."""
    jnp = pytest.importorskip("jax.numpy", reason="skipped: no JAX")
    pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    y = np.arange(20.0)
    normal = drey.LogDensity(lambda values, data: -0.5 * jnp.sum((data["y"] - values["mu"]) ** 2), {"mu": ()})
    post = drey.sample(normal, y=y, chains=2, draws=50, seed=1, progress=False)
    assert np.array_equal(post.constant_data["y"], y)
    with pytest.raises(AttributeError, match="no observed_data: .* only the joint log density"):
        post.observed_data
    with pytest.raises(drey.Error, match="no pointwise log likelihood"):
        post.log_likelihood


def test_discrete_sites():
    """A density that sums over a discrete site is none of each observation, but it is known what these are."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    pytest.importorskip("funsor", reason="skipped: no funsor")
    dist = numpyro.distributions

    def model(y):
        low = numpyro.sample("low", dist.Normal(0, 1))
        with numpyro.plate("row", len(y)):
            second = numpyro.sample("second", dist.Bernoulli(0.5))
            numpyro.sample("y", dist.Normal(low + 3 * second, 1), obs=y)

    y = np.arange(20) % 2 * 3.0
    post = drey.sample(model, y, chains=2, draws=50, seed=1, progress=False)
    assert np.array_equal(post.observed_data["y"], y)
    with pytest.raises(drey.Error, match="no pointwise log likelihood"):
        post.log_likelihood
