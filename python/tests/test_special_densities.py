"""The functions that export adds to JAX for some distributions, against SciPy, NumPy, NumPyro and exact series."""

import itertools

import jax
import jax.numpy as jnp
import numpy as np
import numpyro.distributions as dist
import pytest
import scipy.special
import scipy.stats

from drey_export import (
    ExportError,
    betainc,
    circulant,
    jacobi,
    negative_binomial,
    polya_gamma,
    pymc_model,
    rules,
    samplers,
    special,
)
from fixtures.distributions import polya_gamma_series


def slope(f, x, step=1e-5):
    """The derivative with respect to log x."""
    return (f(x * np.exp(step)) - f(x * np.exp(-step))) / (2 * step)


def test_betainc_as_exported() -> None:
    """Against SciPy. The fraction's first terms cancel, which amplifies rounding errors by up to the larger shape."""
    shapes = [1e-8, 0.5, 1.0, 9.9, 10.0, 60.0, 3000.0, 1e7, 1e10]
    a, b, u = np.array(list(itertools.product(shapes, shapes, [1e-12, 0.01, 0.499, 0.6, 0.99]))).T
    x = np.clip(scipy.special.betaincinv(a, b, u), 1e-200, 1 - 1e-9)
    traced = jax.jit(jax.lax.betainc).trace(a, b, x)
    exported = rules.lower(traced, "cpu", rules.of(traced.jaxpr.jaxpr)).compile()
    error = abs(exported(a, b, x) - (value := scipy.special.betainc(a, b, x)))
    scale = np.where(x < (a + 1) / (a + b + 2), value, 1)  # above the mean it is 1 minus a tail, as in JAX
    assert np.all(error <= (1e-12 + 1e-15 * np.maximum(a, b)) * scale + 1e-300)
    edges = np.array(list(itertools.product([-1, 0, 2, np.nan], [0, 3, np.inf], [-1, 0, 0.5, 1, np.nan]))).T
    np.testing.assert_allclose(betainc.betainc(*edges), jax.lax.betainc(*edges), rtol=1e-12)
    # By symmetry ∂I/∂a = -∂I/∂b at the middle, where the normal limit gives -1 / (2√(πa)).
    slopes = betainc.partials(*np.array([[1e7], [1e7], [0.5]]))
    np.testing.assert_allclose(np.ravel(slopes) * 2 * np.sqrt(np.pi * 1e7), [-1, 1], rtol=1e-6)


@pytest.mark.parametrize("k", [0.01, 2.5, 300.0, 1e18, 1e37])
def test_negative_binomial(k: float) -> None:
    """From 1e18 on it is Poisson's distribution to all digits, and the slope in log k is 0."""
    y, mean = np.array([0, 1, 40, 900]), 55.0
    want = scipy.stats.nbinom.logpmf(y, k, k / (k + mean)) if k < 1e18 else scipy.stats.poisson.logpmf(y, mean)
    forms = (lambda k: dist.NegativeBinomial2(mean, k), lambda k: dist.NegativeBinomialLogits(k, jnp.log(mean / k)))
    own = dist.GammaPoisson.log_prob
    with negative_binomial.stable():
        for form in forms:
            assert np.allclose(form(k).log_prob(y), want, rtol=1e-8)
            assert k < 1e18 or abs(k * jax.grad(lambda k, form=form: form(k).log_prob(y).sum())(k)) < 1e-6
    assert dist.GammaPoisson.log_prob is own


def test_betainc_gradient():
    shapes = [0.01, 0.5, 1.0, 2.0, 7.3, 60.0, 3000.0]
    a, b, u = np.array(list(itertools.product(shapes, shapes, [1e-12, 0.01, 0.4, 0.6, 0.99]))).T
    x = np.clip(scipy.special.betaincinv(a, b, u), 1e-200, 1 - 1e-9)
    with betainc.differentiable():
        da, db, dx = jax.jit(jax.grad(lambda *v: jax.scipy.special.betainc(*v).sum(), (0, 1, 2)))(a, b, x)
    value = scipy.special.betainc(a, b, x)
    assert np.allclose(a * da / value, slope(lambda a: scipy.special.betainc(a, b, x), a) / value, rtol=1e-5, atol=1e-7)
    assert np.allclose(b * db / value, slope(lambda b: scipy.special.betainc(a, b, x), b) / value, rtol=1e-5, atol=1e-7)
    assert np.allclose(np.log(dx), (a - 1) * np.log(x) + (b - 1) * np.log1p(-x) - scipy.special.betaln(a, b))
    assert not np.any(betainc.partials(*np.array([[2.0, 2, 0, 2, 2], [3, 3, 3, -1, 3], [0, 1, 0.5, 0.5, np.nan]])))
    with pytest.raises(ValueError, match="Betainc gradient"):  # JAX is as it was
        jax.grad(jax.lax.betainc)(2.0, 3.0, 0.5)


def test_erfcx():
    x = np.array([-np.inf, -27, -26.6, -26.1, -1, 0, 10, 10.1, 1e9, np.inf, np.nan])
    np.testing.assert_allclose(jax.jit(special.erfcx)(x), scipy.special.erfcx(x), rtol=1e-12)


def test_truncated_normal_draws_in_the_tails():
    lower, upper = np.array([[-1, 2], [3.01, np.inf], [9, np.inf], [9, 9.05], [-np.inf, -50], [-12.1, -12]]).T
    sample = jax.jit(lambda key: samplers._truncated_normal(key, (4000, 6), 1.0, 2.0, 1 + 2 * lower, 1 + 2 * upper))
    for draws, a, b in zip(np.asarray(sample(jax.random.key(0))).T, lower, upper, strict=True):
        assert scipy.stats.kstest(draws, scipy.stats.truncnorm(a, b, 1, 2).cdf).pvalue > 1e-5, (a, b)


def test_wald_draws_with_a_large_mean():
    means = np.array([0.01, 2, 1e10])
    sample = jax.jit(lambda key: samplers._wald(key, (4000, 3), means, 3.0, 1.0))
    for draws, mean in zip(np.asarray(sample(jax.random.key(0))).T, means, strict=True):
        assert scipy.stats.kstest(draws, scipy.stats.invgauss(mean / 3, 1, 3).cdf).pvalue > 1e-5, mean


def test_polya_gamma():
    h, ratio = np.array(list(itertools.product([0.01, 0.3, 1, 2.5, 20, 150], [1e-4, 0.02, 0.15, 0.25, 0.4, 2]))).T
    h, x = np.r_[h, 0.01, 1, 3], np.r_[h * ratio, 5, 30, 30]
    h, x = h[x < 70], x[x < 70]
    z = np.resize([0.0, -0.5, 3, 40, 1e-3], len(x))
    series = np.vectorize(lambda x, h, z: polya_gamma_series(x, h, z, digits=120))
    assert np.allclose(jax.jit(polya_gamma.log_density)(x, h, z), series(x, h, z), rtol=1e-11, atol=1e-11)
    dx, dh, dz = jax.jit(jax.grad(lambda *v: polya_gamma.log_density(*v).sum(), (0, 1, 2)))(x, h, z)
    assert np.allclose(x * dx, slope(lambda x: series(x, h, z), x), rtol=1e-6, atol=1e-6)
    assert np.allclose(h * dh, slope(lambda h: series(x, h, z), h), rtol=1e-6, atol=1e-6)
    assert np.allclose(dz, h / 2 * np.tanh(z / 2) - z * x)


@pytest.mark.parametrize("n", [1, 2, 5, 24])
def test_jacobi(n):
    """A normal log density through the eigendecomposition, also with repeated and vanishing eigenvalues."""
    rng = np.random.default_rng(n)
    y, root, t = rng.normal(size=n), rng.normal(size=(n, n)), np.linspace(0, 1, n)

    def covariances(s):
        return jnp.stack([root @ root.T + s * np.diag(t), s * np.eye(n) + s**2, jnp.exp(-((t - t[:, None]) ** 2) / s)])

    def by_jacobi(s):
        values, vectors = jax.vmap(jacobi.eigh)(covariances(s))
        return jnp.sum((y @ vectors) ** 2 / (values + 0.1) + jnp.log(values + 0.1))

    def direct(s):
        noisy = np.asarray(covariances(s)) + 0.1 * np.eye(n)
        return np.sum(np.linalg.inv(noisy) @ y @ y + np.linalg.slogdet(noisy)[1])

    value, gradient = jax.jit(jax.value_and_grad(by_jacobi))(0.7)
    assert np.isclose(value, direct(0.7), rtol=1e-11)
    assert np.isclose(0.7 * gradient, slope(direct, 0.7), rtol=1e-6)


@pytest.mark.parametrize("n", [2, 7, 64])
def test_circulant_normal(n):
    rng = np.random.default_rng(n)
    loc, y = rng.normal(size=n), rng.normal(size=(3, 2, n))
    spectrum = jnp.asarray(rng.uniform(0.01, 3, (2, n // 2 + 1)))
    row = np.fft.irfft(spectrum, n)

    def results():
        both = dist.CirculantNormal(loc, row, validate_args=False), dist.CirculantNormal(loc, None, spectrum)
        return [x for d in both for x in (d.log_prob(y), d.sample(jax.random.key(0), (3,)))]

    with circulant.in_real_numbers():
        found = jax.jit(lambda: results())()
    for got, want in zip(found, jax.jit(lambda: results())(), strict=True):
        assert got.shape == want.shape and np.allclose(got, want, rtol=1e-11, atol=1e-12)
    assert len(dist.CirculantNormal(loc, covariance_rfft=spectrum).transforms) == 3  # NumPyro is as it was


def test_polya_gamma_cdf_is_refused(tmp_path):
    pm = pytest.importorskip("pymc")
    with pm.Model() as model:
        pm.Potential("p", pm.logcdf(pm.PolyaGamma.dist(1.0, pm.Normal("z")), 0.5))
    with pytest.raises(ExportError, match="CDF of a PolyaGamma"):
        pymc_model(model, tmp_path / "m.drey")
