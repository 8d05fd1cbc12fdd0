"""The log beta function. JAX 0.12's has over 1,000 operations, most of them for the last digits at negative arguments.

NumPyro's negative binomial and beta-binomial distributions call it for every row.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import jax
import jax.numpy as jnp

# Stirling's series for log Γ (DLMF 5.11.1). From LARGE on, the next term is below 3e-17.
_STIRLING = (1 / 12, -1 / 360, 1 / 1260, -1 / 1680, 1 / 1188, -691 / 360360, 1 / 156)
LARGE = 10.0


@contextmanager
def compact() -> Iterator[None]:
    """Replaces the private function behind JAX's betaln within the context, since callers import that by name."""
    names = getattr(jax.scipy.special.betaln, "__globals__", {})
    original = names.get("_betaln")
    if original is None:  # an earlier JAX, whose own is small
        yield
        return
    names["_betaln"] = betaln
    try:
        yield
    finally:
        names["_betaln"] = original


@jax.jit
def betaln(a: Any, b: Any) -> Any:
    """Returns log |B(a, b)|. For large q, log Γ(q) - log Γ(p + q) would cancel, so it uses Stirling's series."""
    p, q = jnp.where(a <= b, a, b), jnp.where(a <= b, b, a)
    large = (q >= LARGE) & (p > 0)
    x, y = jnp.where(large, p, 1), jnp.where(large, q, LARGE)  # so that the unused branch has a finite gradient
    series = remainder(y) - remainder(x + y) + x - x * jnp.log(x + y) - (y - 0.5) * jnp.log1p(x / y)
    # Of a and b, one is usually data, and the other shared by many rows. Only their sum then needs log Γ in each row.
    of_a, of_b = jax.lax.lgamma(a), jax.lax.lgamma(b)
    of_p, of_q = jnp.where(a <= b, of_a, of_b), jnp.where(a <= b, of_b, of_a)
    return of_p + jnp.where(large, series, of_q - jax.lax.lgamma(a + b))


def remainder(x: Any) -> Any:
    """Returns log Γ(x) - (x - 1/2) log x + x - log(2π) / 2."""
    inverse = 1 / x
    square, total = inverse * inverse, _STIRLING[-1]
    for coefficient in _STIRLING[-2::-1]:
        total = total * square + coefficient
    return total * inverse
