"""Derivatives of the regularised incomplete beta function I_x(a, b) in a and b, which JAX lacks.

As in Boik & Robison-Cox (1998), they are those of its continued fraction. The function's value remains JAX's own.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import jax
import jax.numpy as jnp
from jax.interpreters import ad
from jax.scipy.special import digamma, gammaln

# Pairs of terms, as many as JAX takes for the value. The fraction needs O(√max(a, b)) of them.
_MAX_STEPS = 300


@contextmanager
def differentiable() -> Iterator[None]:
    """Lets JAX differentiate betainc with respect to all its arguments within the context."""
    primitive = jax.lax.regularized_incomplete_beta_p
    original = ad.primitive_jvps[primitive]

    def rule(primals: Sequence[Any], tangents: Sequence[Any]) -> tuple[Any, Any]:
        *shapes, dx = tangents
        if all(isinstance(t, ad.Zero) for t in shapes):
            return original(primals, tangents)
        value = primitive.bind(*primals)
        terms = [p * t for p, t in zip(partials(*primals), shapes, strict=True) if not isinstance(t, ad.Zero)]
        if not isinstance(dx, ad.Zero):
            terms.append(jax.jvp(lambda x: primitive.bind(*primals[:2], x), (primals[2],), (dx,))[1])
        return value, sum(terms[1:], terms[0])

    ad.primitive_jvps[primitive] = rule
    try:
        yield
    finally:
        ad.primitive_jvps[primitive] = original


def partials(a: Any, b: Any, x: Any) -> tuple[Any, Any]:
    """Returns ∂I/∂a and ∂I/∂b. They are 0 on the domain's boundary and outside it, so that a mask can hide those."""
    inside = (a > 0) & (b > 0) & (x > 0) & (x < 1) & jnp.isfinite(a + b)
    a, b, x = jnp.where(inside, a, 1), jnp.where(inside, b, 1), jnp.where(inside, x, 0.5)
    direct = x < (a + 1) / (a + b + 2)  # otherwise I_x(a, b) = 1 - I_{1-x}(b, a) converges faster
    p, q = jnp.where(direct, a, b), jnp.where(direct, b, a)
    log_y, log_rest = jnp.where(direct, jnp.log(x), jnp.log1p(-x)), jnp.where(direct, jnp.log1p(-x), jnp.log(x))
    fraction, slopes = _fraction(p, q, jnp.where(direct, x, 1 - x))
    value = jnp.exp(p * log_y + q * log_rest + gammaln(p + q) - gammaln(p + 1) - gammaln(q)) / fraction
    dp = value * (log_y + digamma(p + q) - digamma(p + 1) - slopes[0])
    dq = value * (log_rest + digamma(p + q) - digamma(q) - slopes[1])
    return jnp.where(inside, jnp.where(direct, dp, -dq), 0), jnp.where(inside, jnp.where(direct, dq, -dp), 0)


def _fraction(a: Any, b: Any, x: Any) -> tuple[Any, Any]:
    """Returns 1 + d₁/(1 + d₂/(1 + …)) of DLMF 8.17.22, and the derivatives of its logarithm in a and b, stacked.

    Lentz's method multiplies by c·d for each term. dc and dd are the derivatives of log c and log d.
    """
    one, zeros = jnp.ones_like(x), jnp.zeros((2, *x.shape), x.dtype)

    def term(state: tuple[Any, ...], t: Any, dt: Any) -> tuple[Any, ...]:
        c, d, dc, dd, value, slopes = state
        next_c, next_d = 1 + t / c, 1 / (1 + t * d)
        dc, dd = (dt - t * dc) / (c * next_c), -(dt + t * dd) * d * next_d
        return next_c, next_d, dc, dd, value * next_c * next_d, slopes + dc + dd

    def step(loop: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        m, before, _ = loop
        k = a + 2 * m
        t = -(a + m) * (a + b + m) * x / (k * (k + 1))
        state = term(before, t, t * jnp.stack([1 / (a + m) + 1 / (a + b + m) - 1 / k - 1 / (k + 1), 1 / (a + b + m)]))
        per_b = (m + 1) * x / ((k + 1) * (k + 2))
        t = (b - m - 1) * per_b
        state = term(state, t, jnp.stack([-t * (1 / (k + 1) + 1 / (k + 2)), per_b]))
        # For an integer b the fraction ends, but its derivative does not.
        change = jnp.abs(state[4] / before[4] - 1) + jnp.abs(state[5] - before[5]).sum(0) / (1 + abs(state[5]).sum(0))
        return m + 1, state, jnp.any(change > 64 * jnp.finfo(x.dtype).eps)

    start = jnp.zeros((), x.dtype), (one, 0 * one, zeros, zeros, one, zeros), jnp.array(True)
    _, state, _ = jax.lax.while_loop(lambda loop: loop[2] & (loop[0] < _MAX_STEPS), step, start)
    return state[4], state[5]
