"""The regularised incomplete beta function I_x(a, b), and its derivatives in a and b, which JAX lacks.

JAX truncates the continued fraction, and its factor cancels at large shapes. As in Boik & Robison-Cox (1998), the
derivatives are those of the fraction.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import jax
import jax.numpy as jnp
from jax.interpreters import ad
from jax.scipy.special import digamma, gammaln

from drey_export.betaln import LARGE, remainder

# A resource bound on the pairs of terms, beyond which the result is NaN. It suffices for shapes of 1e12.
_MAX_STEPS = 200_000


def betainc(a: Any, b: Any, x: Any) -> Any:
    """Returns I_x(a, b), with JAX's values at the edges of the domain."""
    a, b, x = jnp.broadcast_arrays(a, b, x)
    inside = (a > 0) & (b > 0) & (x > 0) & (x < 1) & (a + b < jnp.inf)
    direct, p, q, y, log_y, log_rest = _oriented(a, b, x, inside)
    tail = _factor(p, q, y, log_y, log_rest) / _fraction(p, q, y, with_slopes=False)[0]
    at_zero, at_one = (a == 0) | (b == jnp.inf), (b == 0) | (a == jnp.inf)  # where all the mass is
    valid = (a >= 0) & (b >= 0) & (x >= 0) & (x <= 1) & ~(at_zero & at_one)
    edge = jnp.where(valid, ((x == 1) | (at_zero & (x > 0))).astype(x.dtype), jnp.nan)
    return jnp.where(inside, jnp.where(direct, tail, 1 - tail), edge)


def _oriented(a: Any, b: Any, x: Any, inside: Any) -> tuple[Any, ...]:
    """Returns whether I_x(a, b) converges faster than 1 - I_{1-x}(b, a), and p, q, y, log y, log(1 - y) of that one."""
    a, b, x = jnp.where(inside, a, 1), jnp.where(inside, b, 1), jnp.where(inside, x, 0.5)
    direct = x < (a + 1) / (a + b + 2)
    log_x, log_rest = jnp.log(x), jnp.log1p(-x)
    pairs = ((a, b), (b, a), (x, 1 - x), (log_x, log_rest), (log_rest, log_x))
    return direct, *(jnp.where(direct, *pair) for pair in pairs)


def _factor(p: Any, q: Any, y: Any, log_y: Any, log_rest: Any) -> Any:
    """Returns y^p (1 - y)^q / (p B(p, q)). For large shapes it is taken from the distance to the mean, by Stirling."""
    total, small, large = p + q, jnp.minimum(p, q), jnp.maximum(p, q)
    rise = remainder(total) - remainder(large)
    one_large = rise + small * (jnp.log(total) - 1) + (large - 0.5) * jnp.log1p(small / large)
    log_rise = jnp.where(large >= LARGE, one_large, gammaln(total) - gammaln(large))
    plain = p * log_y + q * log_rest + log_rise - gammaln(small)
    distance = q * y - p * (1 - y)
    log_ratio = jnp.where(2 * distance > -p, jnp.log1p(distance / p), log_y + jnp.log(total / p))
    centred = p * log_ratio + q * jnp.log1p(-distance / q) + 0.5 * jnp.log(p / total * q / (2 * jnp.pi))
    return jnp.exp(jnp.where(small >= LARGE, centred + rise - remainder(small), plain) - jnp.log(p))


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
    direct, p, q, y, log_y, log_rest = _oriented(a, b, x, inside)
    fraction, slopes = _fraction(p, q, y, with_slopes=True)
    value = _factor(p, q, y, log_y, log_rest) / fraction
    dp = value * (log_y + digamma(p + q) - digamma(p + 1) - slopes[0])
    dq = value * (log_rest + digamma(p + q) - digamma(q) - slopes[1])
    return jnp.where(inside, jnp.where(direct, dp, -dq), 0), jnp.where(inside, jnp.where(direct, dq, -dp), 0)


def _fraction(a: Any, b: Any, x: Any, *, with_slopes: bool) -> tuple[Any, Any]:
    """Returns 1 + d₁/(1 + d₂/(1 + …)) of DLMF 8.17.22, and the derivatives of its logarithm in a and b, stacked.

    Lentz's method multiplies by c·d for each term. dc and dd are the derivatives of log c and log d. Without
    with_slopes they stay 0. An element that does not converge is NaN.
    """
    one, zeros = jnp.ones_like(x), jnp.zeros((2, *x.shape), x.dtype)

    def term(state: tuple[Any, ...], t: Any, dt: Any) -> tuple[Any, ...]:
        c, d, dc, dd, value, slopes = state
        next_c, next_d = 1 + t / c, 1 / (1 + t * d)
        if with_slopes:
            dc, dd = (dt - t * dc) / (c * next_c), -(dt + t * dd) * d * next_d
            slopes = slopes + dc + dd
        return next_c, next_d, dc, dd, value * next_c * next_d, slopes

    def step(loop: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        m, before, is_open = loop
        k = a + 2 * m
        t = -(a + m) * (a + b + m) * x / (k * (k + 1))
        state = term(before, t, t * jnp.stack([1 / (a + m) + 1 / (a + b + m) - 1 / k - 1 / (k + 1), 1 / (a + b + m)]))
        per_b = (m + 1) * x / ((k + 1) * (k + 2))
        t = (b - m - 1) * per_b
        state = term(state, t, jnp.stack([-t * (1 / (k + 1) + 1 / (k + 2)), per_b]))
        # For an integer b the fraction ends, but its derivative does not.
        change = jnp.abs(state[4] / before[4] - 1)
        if with_slopes:
            change += jnp.abs(state[5] - before[5]).sum(0) / (1 + abs(state[5]).sum(0))
        # Further terms would only add rounding errors to an element that has converged.
        state = *state[:4], jnp.where(is_open, state[4], before[4]), jnp.where(is_open, state[5], before[5])
        return m + 1, state, is_open & (change > (64 if with_slopes else 8) * jnp.finfo(x.dtype).eps)

    start = jnp.zeros((), x.dtype), (one, 0 * one, zeros, zeros, one, zeros), jnp.ones(x.shape, bool)
    _, state, is_open = jax.lax.while_loop(lambda loop: jnp.any(loop[2]) & (loop[0] < _MAX_STEPS), step, start)
    return jnp.where(is_open, jnp.nan, state[4]), state[5]
