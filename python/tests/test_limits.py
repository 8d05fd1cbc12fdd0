"""A program that is widened from float32 clips sampled values where it would with x64 on."""

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
import pytest
import scipy.special
from numpyro.infer.util import potential_energy

from drey_export import rules, widening


def widened(function, *arguments):
    with widening.x64(False):
        return widening.call(function, *arguments)


def latent(make):
    return lambda x: potential_energy(lambda: numpyro.sample("x", make()), (), {}, {"x": x})


def censored(name, value):
    def density(x):
        if not hasattr(dist, name):
            pytest.skip(f"skipped: this NumPyro has no {name}")
        return getattr(dist, name)(dist.Normal(x, 1.0), censored=True).log_prob(value)

    return density


def eps_of(x):
    return jnp.finfo(x.dtype).eps


def own_clip(x):
    eps = eps_of(x)
    return jnp.log(jnp.clip(jax.nn.sigmoid(x), 10 * eps)) + jnp.log1p(-jnp.clip(jax.nn.sigmoid(-x), max=1 - 4 * eps))


# Each point is beyond a limit of float32 and within that of float64.
CASES = {
    "simplex": (latent(lambda: dist.Dirichlet(jnp.full(3, 0.125))), [-100.0, 20.0]),
    "unit interval, low": (latent(lambda: dist.Beta(0.125, 0.125)), -100.0),
    "unit interval, high": (latent(lambda: dist.Beta(0.125, 0.125)), 20.0),
    "correlations": (latent(lambda: dist.LKJCholesky(2, 0.25)), [10.0]),
    "Bernoulli": (lambda x: dist.Bernoulli(jax.nn.sigmoid(x)).log_prob(0), 20.0),
    "left-censored": (censored("LeftCensoredDistribution", 0.0), 15.0),
    "right-censored": (censored("RightCensoredDistribution", 0.0), -6.0),
    "multiples": (own_clip, -20.0),
    "where": (lambda x: jnp.log(jnp.where(jnp.exp(x) < eps_of(x), eps_of(x), jnp.exp(x))), -20.0),
    "an array of limits": (lambda x: jnp.log(jnp.maximum(jnp.exp(x), jnp.full(2, eps_of(x)))).sum(), -20.0),
    "largest": (lambda x: jnp.log(jnp.minimum(jnp.exp(x), jnp.finfo(x.dtype).max)), 100.0),
    "in a scan": (lambda x: jax.lax.scan(lambda c, x: (c + own_clip(x), None), x[0], x)[0], [-20.0, -21.0]),
}


@pytest.mark.parametrize("name", CASES)
def test_density_and_gradient_are_those_of_x64(name):
    density, point = CASES[name]
    function, point = jax.value_and_grad(density), np.array(point)
    with widening.x64():
        want = jax.jit(function)(point)
    for ours, theirs in zip(widened(function, point), want, strict=True):
        np.testing.assert_allclose(ours, theirs, rtol=1e-5)  # 1 - sigmoid(20) has 7 digits; a clip changes 10 % or more


def test_a_model_that_fails_with_x64():
    def density(x):
        jax.lax.scan(lambda c, x: (c + x, None), np.float32(0), x[None])
        return dist.Bernoulli(jax.nn.sigmoid(x)).log_prob(0)

    assert widened(density, np.array(20.0)) == pytest.approx(-20, rel=1e-6)


@pytest.mark.parametrize("bound", [1 - 1e-7, np.float32(1) - np.finfo(np.float32).eps])
def test_the_models_own_number_stays(bound):
    """In float32 it equals NumPyro's limit, which the same program has."""

    def both(x):
        own = jnp.log1p(-jnp.clip(jax.nn.sigmoid(x), max=bound))
        return own, dist.Bernoulli(jax.nn.sigmoid(x)).log_prob(0)

    assert widened(both, np.array(20.0)) == pytest.approx((np.log1p(-float(bound)), -20), rel=1e-6)


@pytest.mark.parametrize("dtype", [np.float32, np.float64, np.int32])
def test_a_limit_that_clips_data_stays(dtype):
    """It decides what a 0 in the data counts as, in the user's program too."""
    data = np.array([0, 1], dtype)

    def density(x):
        y = jnp.asarray(data, float)
        return x * jnp.log(jnp.clip(y, jnp.finfo(y.dtype).eps))[0]

    assert widened(density, np.array(1.0)) == pytest.approx(np.log(2.0**-23))


JITTERS = {
    "scatter": lambda k, jitter: k.at[jnp.diag_indices(2)].add(jitter),
    "sum": lambda k, jitter: k + jitter,
    "product": lambda k, jitter: k + jitter * jnp.eye(2),
    "diagonal": lambda k, jitter: k + jnp.diag(jnp.full(2, jitter)),
    "where": lambda k, jitter: k + jnp.where(jnp.eye(2, dtype=bool), jitter, 0),
    "call": jax.jit(lambda k, jitter: jnp.maximum(k, 0) + jitter),
}


@pytest.mark.parametrize("factor", [1, 1000])
@pytest.mark.parametrize("name", JITTERS)
def test_a_jitter_stays(name, factor):
    added = widened(lambda k: JITTERS[name](k, factor * eps_of(k)), np.zeros((2, 2)))
    assert added[0, 0] == pytest.approx(factor * 2.0**-23)


# The first point of each is beyond the range of float32.
SPECIAL = {
    "gamma": [50.0, -50.25, 3.0],
    "factorial": [100.0, 3.0],
    "ndtr": [-20.0, 0.5],
    "ndtri": [1e-300, 0.25],
    "erfcx": [-14.0, 2.0],
    "erfcinv": [1e-300, 0.25],
}


@pytest.mark.parametrize("name", SPECIAL)
def test_special_functions_have_the_range_of_float64(name):
    if not hasattr(jax.scipy.special, name):
        pytest.skip(f"skipped: this JAX has no {name}")
    points, exact = np.array(SPECIAL[name]), getattr(scipy.special, name)
    values, slopes = widened(jax.vmap(jax.value_and_grad(getattr(jax.scipy.special, name))), points)
    np.testing.assert_allclose(values, exact(points), rtol=1e-6)  # older JAX has coefficients of float32
    step = 1e-7 * points
    np.testing.assert_allclose(slopes, (exact(points + step) - exact(points - step)) / (2 * step), rtol=1e-4)


def test_a_tolerance_stays():
    """Data of float32 have unit length only within its rounding."""
    direction = np.array([0.6, 0.8], np.float32)
    assert widened(lambda x: dist.constraints.sphere(x * direction), np.array(1.0))


def test_no_weak_type_is_left():
    """JAX 0.12.2 fails to lower sinpi, which betaln calls, for a weakly typed float32 when x64 is on."""

    def density(x):
        return jnp.where(jax.scipy.special.betaln(1.0, 2.0) < 0, x, 0) + dist.Beta(1, 1).log_prob(x)

    with widening.x64(False):
        closed, _ = widening.traced(density, np.array(0.25))
    results = [v for eqn in rules.equations(closed.jaxpr) for v in eqn.outvars]
    assert not any(getattr(v.aval, "weak_type", False) for v in results)
    assert widened(density, np.array(0.25)) == pytest.approx(0.25)
