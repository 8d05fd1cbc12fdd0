"""Recovers the float64 constants that JAX rounds to float32 when it traces a model with x64 off.

The model is traced once more with x64 on, only to collect its constants. A float32 constant of the real trace is then
replaced by the float64 one that rounds to it, so the replacement never changes more than the rounding did.
"""

from __future__ import annotations

import contextlib
import warnings
from collections.abc import Callable, Iterator
from typing import Any

import jax
import numpy as np
from jax.extend.core import Literal

from drey_export import rules
from drey_export.limits import Limits

# A decimal of at most this many digits survives a round trip through float32 (FLT_DIG), so it is what was written.
_DIGITS = 6

# Numbers that are closer than this, relatively, count as one. That leaves out 1 - eps of float64, whose place in the
# real trace is taken by 1 - eps of float32.
_SAME = 1e-12

# Constants that round to the same float32 but differ by more than this, such as two times in seconds, can't be swapped.
_DISTINCT = 1e-4


class Originals:
    """The float64 constants of a model, by their values in float32."""

    def __init__(self) -> None:
        self._found: dict[tuple[Any, bytes], Any] = {}  # None where several round to the same value
        self.ambiguous = False
        """Whether float32 can't tell apart two constants that are clearly different."""
        self.limits = Limits()
        """The constants that are other numbers with x64 on, and not the same ones with more digits."""

    def collect(self, function: Callable[..., Any], *arguments: Any) -> None:
        """Adds the constants of a function, which is traced in the current mode as far as it runs."""

        def attempt(*values: Any) -> None:
            with contextlib.suppress(Exception):  # valid float32 code may fail with x64 on
                function(*values)

        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            closed = jax.make_jaxpr(attempt)(*arguments)
            self.limits.collect(closed.jaxpr)
            for value in [*closed.consts, *_inner_constants(closed.jaxpr)]:
                if getattr(value, "dtype", None) == np.float64 or isinstance(value, float):
                    self._add(np.array(value, np.float64))

    def _add(self, value: Any) -> None:
        rounded = value.astype(np.float32)
        if value.ndim == 0 and (not np.isfinite(rounded) or abs(value) < np.finfo(np.float32).tiny):
            return
        if value.ndim == 0 and np.isclose(value, rounded, rtol=_SAME, atol=0):
            value = rounded.astype(np.float64)
        known = self._found.setdefault(_key(rounded), value)
        if known is not None and not np.allclose(known, value, rtol=_SAME, atol=0, equal_nan=True):
            self._found[_key(rounded)] = None
            self.ambiguous |= not np.allclose(known, value, rtol=0, atol=_DISTINCT, equal_nan=True)

    def of(self, rounded: Any) -> Any:
        """Returns the float64 array that a float32 one stands for, or None if that is not known."""
        if _key(rounded) in self._found:
            return self._found[_key(rounded)]
        if rounded.ndim == 0 and rounded.dtype == np.float32:
            decimal = np.array(float(f"{float(rounded):.{_DIGITS}g}"))
            if decimal.astype(np.float32) == rounded and rounded != np.floor(rounded):
                return decimal
        return None


def _key(rounded: Any) -> tuple[Any, bytes]:
    return rounded.shape, rounded.tobytes()


def _inner_constants(jaxpr: Any) -> Iterator[Any]:
    """Yields the literals of a jaxpr, and the constants and literals of those that it calls."""
    for eqn in rules.equations(jaxpr):
        yield from (v.val for v in eqn.invars if isinstance(v, Literal))
        for inner in jax.tree.leaves(list(eqn.params.values()), is_leaf=lambda x: hasattr(x, "eqns")):
            yield from getattr(inner, "consts", ())
