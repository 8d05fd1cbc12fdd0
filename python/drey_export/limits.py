"""Replaces the limits of float32 in a widened program, such as finfo.tiny and 1 - finfo.eps, by those of float64.

NumPyro clips probabilities to these limits. Beyond a clip the density on unconstrained space is flat or falls at the
wrong rate, and a sparse Dirichlet or Beta posterior has much of its mass beyond float32's. The trace with x64 on tells
a limit from a number of the model's own, which is the same there: 1 - 1e-7 also rounds to 1 - eps.
A limit that does not clip, such as a jitter on the diagonal of a covariance matrix, is part of the model and stays.
"""

from __future__ import annotations

import math
import os
from collections.abc import Iterator
from typing import Any

import jax
import numpy as np
from jax.extend.core import Literal

from drey_export import rules

_SINGLE, _DOUBLE = np.finfo(np.float32), np.finfo(np.float64)

# The multiples of a limit that are recognised, such as the 100 * tiny of NumPyro's censored distributions.
# The largest multiple of float32's eps is then 0.001: anything more is no guard against rounding.
_LEAST_FACTOR, _MOST_FACTOR = 1 / 16, 1e4

_COMPARISONS = ("lt", "le", "gt", "ge")

# Clips, and the operations of their derivatives and of a clip that is written with jnp.where.
_CLIPS = ("max", "min", "clamp", "scatter-max", "scatter-min", "select_n", "eq", "ne", *_COMPARISONS)

# A limit that is a factor scales a tolerance, or converts the bits of a float32. Neither is a clip.
_PRODUCTS = ("mul", "div")

_JAX = os.path.dirname(jax.__file__) + os.sep

_Place = tuple[str, int] | None


class Limits:
    """The limits of float64 that one model has, by the limits of float32 that stand in their places."""

    def __init__(self) -> None:
        self._doubles = dict(_plain())  # known even where the model does not run with x64 on
        self._uses: dict[float, list[tuple[Any, bool]]] = {}  # by float32 value: equations, and whether it is a limit

    def collect(self, jaxpr: Any) -> None:
        """Adds the literals of a program that was traced with x64 on."""
        for eqn in rules.equations(jaxpr):
            for value in _literals(eqn):
                single = _in_single(value)
                if single is not None:
                    self._uses.setdefault(single, []).append((eqn, True))
                    # One that is only compared with is a tolerance, which data of float32 must still meet.
                    if eqn.primitive.name not in _COMPARISONS:
                        self._doubles.setdefault(single, value)
                if abs(value) <= float(_SINGLE.max):
                    self._uses.setdefault(_rounded(value), []).append((eqn, False))

    def of(self, literal: Any, eqn: Any, jaxpr: Any) -> float | None:
        """Returns the limit of float64 for an operand of an equation in a jaxpr, or None if that is to stay."""
        single = float(literal.val)
        double = self._doubles.get(single)
        if double is None or _draws(eqn) or not _clips(literal, eqn, jaxpr):
            return None
        place = _place(eqn)
        are_limits = [is_limit for use, is_limit in self._uses.get(single, ()) if _place(use) == place]
        return double if any(are_limits) or not are_limits else None


def _rounded(value: float) -> float:
    return float(np.float32(value))


def _plain() -> Iterator[tuple[float, float]]:
    """Yields the limits themselves and their usual functions, in float32 and in float64."""
    for name in ("tiny", "eps", "max"):
        pair = float(getattr(_SINGLE, name)), float(getattr(_DOUBLE, name))
        forms = [pair, (math.log(pair[0]), math.log(pair[1]))]
        if name == "eps":
            forms += [(1 - pair[0], 1 - pair[1]), (math.sqrt(pair[0]), math.sqrt(pair[1]))]
        for single, double in forms:
            yield _rounded(single), double
            yield -_rounded(single), -double


_PLAIN_BY_DOUBLE = {double: single for single, double in _plain()}


def _in_single(value: float) -> float | None:
    """Returns what a number is with x64 off, if it is ±k·tiny, ±k·eps, ±(1 - k·eps) or ±max / k of float64."""
    if value in _PLAIN_BY_DOUBLE:
        return _PLAIN_BY_DOUBLE[value]
    size, eps = abs(value), float(_SINGLE.eps)
    of_tiny, of_eps = size / float(_DOUBLE.tiny), size / float(_DOUBLE.eps)
    below_one, of_max = (1 - size) / float(_DOUBLE.eps), float(_DOUBLE.max) / size
    forms = [
        (of_tiny, of_tiny * float(_SINGLE.tiny)),
        (of_eps, of_eps * eps),
        (below_one, 1 - below_one * eps),
        (of_max, float(_SINGLE.max) / max(of_max, 1)),
    ]
    for factor, single in forms:
        if _LEAST_FACTOR <= factor <= _MOST_FACTOR:
            return math.copysign(_rounded(single), value)
    return None


def _literals(eqn: Any) -> Iterator[float]:
    """Yields the operands that are finite floats other than 0."""
    for operand in eqn.invars:
        if isinstance(operand, Literal) and getattr(operand.aval, "dtype", None) in (np.float32, np.float64):
            value = float(operand.val) if np.ndim(operand.val) == 0 else 0.0
            if value != 0 and math.isfinite(value):
                yield value


def _clips(limit: Any, eqn: Any, jaxpr: Any) -> bool:
    """Reports whether an operand of an equation in a jaxpr is the bound of a clip, there or further on."""
    if eqn.primitive.name in _PRODUCTS:
        return False
    variables = [v for v in eqn.invars if v is not limit and not isinstance(v, Literal)]
    if not any(getattr(v.aval, "dtype", None) == np.float32 for v in variables):  # as in a conversion or a broadcast
        return any(_reaches_clip(result, jaxpr) for result in eqn.outvars)
    if eqn.primitive.name in _CLIPS:
        return True
    for called in rules.within(eqn):
        passed = zip(reversed(eqn.invars), reversed(called.invars), strict=False)  # cond has its index first
        if any(outer is limit and _reaches_clip(inner, called) for outer, inner in passed):
            return True
    return False


def _reaches_clip(variable: Any, jaxpr: Any) -> bool:
    return any(_clips(variable, eqn, jaxpr) for eqn in jaxpr.eqns if any(v is variable for v in eqn.invars))


def _draws(eqn: Any) -> bool:
    """Reports whether an equation calls a generator. Its random bits are float32's, and so must its bounds be."""
    return any(inner.primitive.name == "random_bits" for f in rules.within(eqn) for inner in rules.equations(f))


def _place(eqn: Any) -> _Place:
    """Returns the innermost line outside JAX that made an equation."""
    frames = getattr(eqn.source_info.traceback, "frames", [])
    return next(((f.file_name, f.line_num) for f in frames if not f.file_name.startswith(_JAX)), None)
