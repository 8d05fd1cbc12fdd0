"""The log density of the Pólya-Gamma distribution PG(h, z) of Polson, Scott & Windle (2013).

Their alternating series loses all its digits in the right tail and for large h. So the Laplace transform of PG(h, 0),
cosh(√(t/2))^-h, is inverted instead: by the midpoint rule on a parabola (Weideman & Trefethen 2007) that passes through
the integrand's saddle point, where nothing cancels. The parabola is t = r² - π²/2 for r = r₀ + iv, and the transform's
singularities lie on the imaginary axis of r.
"""

from __future__ import annotations

import math
from typing import Any

import jax
import jax.numpy as jnp

# In units of 1/√x: the step in v, and the least r₀. The rule's error is about exp(-2π·1.5/0.2), and the integrand has
# fallen to exp(-(0.2·32)²) at the last node. Both are below the rounding error.
_STEP, _CLEARANCE, _NODES = 0.2, 1.5, 32

_BISECTIONS = 20
_FIRST_POLE = math.pi**2 / 2


def log_density(x: Any, h: Any, z: Any) -> Any:
    """Returns the log density at x, elementwise. It is -inf unless x and h are positive and x is finite."""
    x, h, z = jnp.broadcast_arrays(*(jnp.asarray(v, jnp.result_type(float)) for v in (x, h, z)))
    outside = (x <= 0) | (x == jnp.inf) | (h <= 0)
    x, h = jnp.where(outside, 1, x), jnp.where(outside, 1, h)
    tilt = h * (jnp.logaddexp(z / 2, -z / 2) - math.log(2)) - z**2 * x / 2
    return jnp.where(outside, -jnp.inf, tilt + _untilted(x[..., None], h[..., None]))


def _untilted(x: Any, h: Any) -> Any:
    """Returns the log density of PG(h, 0). The last axis, of size 1, is for the nodes."""
    unit = jax.lax.stop_gradient(1 / jnp.sqrt(x))  # the integral does not depend on the contour
    r = jnp.maximum(_saddle(jax.lax.stop_gradient(x / h)), _CLEARANCE * unit)
    v = (jnp.arange(_NODES, dtype=x.dtype) + 0.5) * _STEP * unit
    t_real, t_imag = r**2 - v**2 - _FIRST_POLE, 2 * r * v
    log_real, log_imag = _log_cosh_sqrt(t_real / 2, t_imag / 2)
    exponent, phase = x * t_real - h * log_real, x * t_imag - h * log_imag
    largest = jax.lax.stop_gradient(exponent[..., :1])
    terms = jnp.exp(exponent - largest) * (r * jnp.cos(phase) - v * jnp.sin(phase))
    return largest[..., 0] + jnp.log(jnp.sum(terms * unit, -1) * (2 * _STEP / math.pi))


def _saddle(ratio: Any) -> Any:
    """Solves tanh(s)/4s = x/h for r, where s = √(t/2). The left side is below 1/r² + 1/(√8 r), but above each."""
    slope = 1 / math.sqrt(8)

    def bisect(_: Any, bounds: tuple[Any, Any]) -> tuple[Any, Any]:
        low, high = bounds
        r = (low + high) / 2
        t = r**2 - _FIRST_POLE
        s = jnp.maximum(jnp.sqrt(jnp.abs(t) / 2), 1e-9)
        too_small = jnp.where(t > 0, jnp.tanh(s), jnp.tan(s)) > 4 * s * ratio
        return jnp.where(too_small, r, low), jnp.where(too_small, high, r)

    bounds = jnp.maximum(1 / jnp.sqrt(ratio), slope / ratio), (slope + jnp.sqrt(slope**2 + 4 * ratio)) / (2 * ratio)
    return jax.lax.fori_loop(0, _BISECTIONS, bisect, bounds)[0]


def _log_cosh_sqrt(real: Any, imag: Any) -> tuple[Any, Any]:
    """Returns log cosh s = s + log(1 + exp(-2s)) - log 2 for s = √(real + i·imag), continuous for imag > 0."""
    larger = jnp.sqrt((jnp.hypot(real, imag) + jnp.abs(real)) / 2)
    smaller = imag / (2 * larger)
    p, q = jnp.where(real > 0, larger, smaller), jnp.where(real > 0, smaller, larger)
    decay = jnp.exp(-2 * p)
    a, b = 2 * decay * jnp.cos(q) ** 2 - jnp.expm1(-2 * p), -decay * jnp.sin(2 * q)
    return p + jnp.log(a**2 + b**2) / 2 - math.log(2), q + jnp.arctan2(b, a)
