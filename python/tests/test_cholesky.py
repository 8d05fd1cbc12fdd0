"""The reverse-mode rule of Cholesky factors, against JAX's own."""

import jax
import jax.numpy as jnp
import numpy as np
import pytest

from drey_export.cholesky import LEAST_ROWS, with_fast_cholesky


def covariance(x):
    return jnp.exp(-jnp.abs(x[:, None] - x)) + (1 + x[0] ** 2) * jnp.eye(len(x))


def plain(x):
    return jnp.sum(jnp.sin(jnp.linalg.cholesky(covariance(x))))


def batched(x):
    return jnp.sum(jax.vmap(plain)(jnp.stack([x, 2 * x])))


def in_loop(x):
    return jax.lax.scan(lambda total, s: (total + plain(s * x), None), 0.0, jnp.array([1.0, 0.5]))[0]


def in_branch(x):
    return jax.lax.cond(x[0] > 0, lambda: -plain(x), lambda: jax.jit(plain)(x))


def upper(x):
    return jnp.sum(jax.scipy.linalg.cho_solve(jax.scipy.linalg.cho_factor(covariance(x)), x))


@pytest.mark.parametrize("function", [plain, batched, in_loop, in_branch, upper])
def test_gradient(function):
    x = np.random.default_rng(1).normal(size=LEAST_ROWS + 1)
    fast = jax.jit(jax.value_and_grad(with_fast_cholesky(function)))
    assert "drey.cholesky_vjp" in fast.lower(x).as_text()
    for got, want in zip(fast(x), jax.jit(jax.value_and_grad(function))(x), strict=True):
        np.testing.assert_allclose(got, want, rtol=1e-10, atol=1e-12)


def test_small_matrices_keep_the_rule_of_jax():
    assert "drey.cholesky_vjp" not in jax.jit(jax.grad(with_fast_cholesky(plain))).lower(np.arange(2.0)).as_text()
