"""The program that drey samples is the user's model, and the check of every run notices when it is not.

DREY_RANDOM_MODELS=200 compares that many random NumPyro models instead of a few.
"""

import os
import re
import shutil

import numpy as np
import pytest

import drey
from drey import agreement, models

numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")

import jax  # noqa: E402
import jax.numpy as jnp  # noqa: E402
import numpyro.distributions as dist  # noqa: E402
from jax.experimental.ode import odeint  # noqa: E402

from drey_export import layout, reference, widening  # noqa: E402
from fixtures import random_numpyro  # noqa: E402

SHORT = {"chains": 1, "warmup": 100, "draws": 100, "seed": 1, "progress": False}

pytestmark = [
    pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning"),
    pytest.mark.filterwarnings("error:.*(could not be compared|in float32)"),
]


@pytest.fixture(autouse=True)
def single_precision():
    with widening.x64(False):
        yield


def exported(model, args, directory):
    """Returns the check of a model's export, and the executable's results at its initial points."""
    path, origin = models.program(model, args, {}, {}, str(directory))
    check = agreement.Check(origin, path)
    return check, check._evaluate({})[0]


@pytest.mark.parametrize("seed", range(1, 1 + int(os.environ.get("DREY_RANDOM_MODELS", 2))))
def test_random_models(seed, tmp_path):
    double = seed % 3 == 2
    with widening.x64(double):
        model, args, steps = random_numpyro.generate(seed)
        check, points = exported(model, args, tmp_path)
        sites = reference.latent_sites(check._manifest)

        @jax.jit
        @jax.value_and_grad
        def expected(position):
            return -numpyro.infer.util.potential_energy(model, args, {}, reference.split(position, sites))

        # With x64 on, NumPyro still rounds where the model has float32 arrays. A step more or less of the ODE solver
        # changes its gradient by more than rounding.
        tolerance = 1e-3 if "ode" in steps else 1e-5 if double else 1e-4
        for point in points:
            value, gradient = expected(point.position)
            assert point.log_density == pytest.approx(float(value), rel=tolerance / 10), steps
            assert np.allclose(point.gradient, gradient, rtol=0, atol=tolerance * np.abs(gradient).max()), steps
        check.before({})


KEY = jax.random.key(3)


def held_out(y):
    mu = numpyro.sample("mu", dist.Normal(0, 10))
    with numpyro.handlers.mask(mask=jax.random.bernoulli(KEY, 0.5, y.shape)):
        numpyro.sample("y", dist.Normal(mu, 1), obs=y)
    numpyro.deterministic("noise", jax.random.normal(jax.random.key(4), (3,)))


def test_fixed_keys_give_the_users_numbers():
    kept = np.asarray(jax.random.bernoulli(KEY, 0.5, (40,)))
    y = np.where(kept, 1.0, 9.0)
    post = drey.sample(held_out, y, **SHORT)
    mu = post.summary()["mu"]
    assert abs(mu["mean"] - kept.sum() / (kept.sum() + 0.01)) < 5 * mu["mcse_mean"]
    for draws in (post, post.predict({"y": y})):
        assert np.allclose(draws["noise"], jax.random.normal(jax.random.key(4), (3,)), atol=1e-6)


def test_tracing_with_x64_is_caught(monkeypatch):
    export = models._export

    def with_x64(*arguments):
        with widening.x64():
            return export(*arguments)

    monkeypatch.setattr(models, "_export", with_x64)
    with pytest.raises(drey.ModelError, match=r"log density of 'y' \(test_agreement.py:\d+\) .* Nothing was sampled"):
        drey.sample(held_out, np.arange(41.0), **SHORT)


def test_float32_code(tmp_path):
    series, start = jnp.exp(-0.3 * jnp.arange(10.0)), jnp.array([1.0])

    def model():
        a = numpyro.sample("a", dist.Beta(2, 2))
        _, level = jax.lax.scan(lambda s, v: (a * v + (1 - a) * s, s), series[0], series)
        level += odeint(lambda z, t, a: -a * z, start, jnp.arange(10.0), a, rtol=1e-3, atol=1e-3)[:, 0]
        level += jax.lax.cond(a > 0.5, lambda: a * series, lambda: series)
        level += jax.lax.conv((a * series)[None, None], series[None, None, :3], (1,), "SAME")[0, 0]
        numpyro.sample("y", dist.Normal(level, 0.2), obs=series)

    check, points = exported(model, (), tmp_path)
    assert all(np.isfinite(point.gradient).all() for point in points)
    check.before({})


@pytest.mark.parametrize("case", ["argument", "captured", "close constants", "milliseconds"])
def test_float64_data_keep_their_digits(case, tmp_path):
    """Times in seconds since 1970 are multiples of 128 in float32."""
    first, steps, year = 1_700_000_003.25, np.arange(20), np.arange(2000, 2020)
    y = first + 0.1 * steps
    t = 1000 * (1_700_000_000 + steps) if case == "milliseconds" else first + steps

    def model(t, year, given):
        elapsed = (t - 1_700_000_000_000) / 1000 if case == "milliseconds" else t - first
        if case == "close constants":
            elapsed = elapsed + (t > first + 7.5)
        mean = first + numpyro.sample("b", dist.Normal(0, 1)) * elapsed + year**3 / 1e10
        numpyro.sample("y", dist.Normal(mean, 0.3), obs=y if case == "captured" else given)

    check, points = exported(model, (t, year, y), tmp_path)
    elapsed = steps + (case == "close constants") * (steps > 7.5)
    for (b,), value, *_ in points:
        residuals = (y - (first + b * elapsed + year**3 / 1e10)) / 0.3
        expected = -(b**2 + residuals @ residuals + 21 * np.log(2 * np.pi)) / 2 - 20 * np.log(0.3)
        assert value == pytest.approx(expected, rel=1e-5)
    check.before({})


def saturated():
    """In float32, 1 - p has no digits left."""
    x = 8 * np.linspace(-1, 1, 30)
    p = jax.nn.sigmoid(numpyro.sample("b", dist.Normal(0, 1)) * x)
    numpyro.sample("y", dist.Bernoulli(probs=p), obs=np.arange(30) % 2)


def nearly_singular():
    x = np.linspace(0, 1, 25)
    covariance = jnp.exp(-((x[:, None] - x) ** 2) / numpyro.sample("length", dist.LogNormal(0, 1))) + 1e-13 * np.eye(25)
    numpyro.sample("y", dist.MultivariateNormal(0, covariance, validate_args=False), obs=np.cos(9 * x))


def bounded():
    high = numpyro.sample("high", dist.LogNormal(0, 1))
    numpyro.sample("y", dist.Uniform(0, high, validate_args=True), obs=np.array([0.3, 1.2]))


def sampled_index():
    at = numpyro.sample("at", dist.LogNormal(0, 1))
    numpyro.sample("y", dist.Normal(jnp.arange(2.0)[at.astype(int)], 1), obs=0.5)


@pytest.mark.parametrize("model", [saturated, nearly_singular, bounded, sampled_index])
def test_no_false_alarm(model, tmp_path):
    exported(model, (), tmp_path)[0].before({})


def test_a_difference_at_the_draws_keeps_the_run(monkeypatch):
    with_gradient = layout.with_gradient

    def wrong_far_out(density, *more):
        return with_gradient(lambda x, data: density(x, data) + jnp.maximum(x[0] - 10, 0), *more)

    def model():
        numpyro.sample("far", dist.Normal(20, 1))

    monkeypatch.setattr(layout, "with_gradient", wrong_far_out)
    with pytest.raises(drey.ModelError, match="near the posterior draws.* differs for 'far'") as raised:
        drey.sample(model, **SHORT)
    kept = re.search(r"drey\.open\('(.*?)'\)", str(raised.value))[1]
    del raised
    assert drey.open(kept)["far"].shape == (1, 100)
    shutil.rmtree(kept)


def test_a_model_that_changes_between_calls():
    rng = np.random.default_rng(0)
    density = drey.LogDensity(lambda values: -((values["x"] - rng.normal()) ** 2), {"x": ()})
    with pytest.raises(drey.ModelError, match="differs from JAX's.*differs for 'x'.*changes between calls"):
        drey.sample(density, **SHORT)


def test_pymc_gradient_of_an_unselected_branch(monkeypatch):
    """Without the export's guards, JAX's gradient is NaN where the threshold is above the lowest dose."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    from drey_export import pymc_gradient

    def threshold_model():
        dose = np.linspace(1, 10, 30)
        y = np.sqrt(np.maximum(dose - 1.4, 0)) + 0.5 * np.random.default_rng(1).normal(size=30)
        with pm.Model() as model:
            c = pm.Normal("threshold", 0, 3)
            pm.Normal("y", pm.math.switch(dose > c, pm.math.sqrt(dose - c), 0), 0.5, observed=y)
        return model

    options = {"draws": 100, "tune": 100, "chains": 2, "random_seed": 1, "quiet": True}
    drey.pymc.sample(model=threshold_model(), **options)
    monkeypatch.setattr(pymc_gradient, "of_density", lambda *_: None)
    with pytest.raises(drey.ModelError, match=r"gradient differs for 'threshold' \(test_agreement.py:\d+\).* is nan"):
        drey.pymc.sample(model=threshold_model(), **options)
