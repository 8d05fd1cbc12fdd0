"""Discrete latent sites that chains draw: their part of the position is their values, as floats that kernels keep whole."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np

from drey_export.errors import ExportError

Values = dict[str, Any]
"""Arrays by the names of sites."""

# The largest values that a position holds: f32 tells no larger ones from their neighbours, and kernels count in 32 bits.
_LARGEST = {"float32": 2**24 - 1, "float64": 2**31 - 2}
_LARGEST_WIDENED = 2**31 - 2**7  # the nearest below that which float32 has

# After so many attempts at a start, what is added to counts doubles.
_ATTEMPTS = 4


def asked(drawn: Iterable[str] | str, discrete: Collection[str]) -> list[str]:
    """The names that the argument drawn has, which must be among those of the discrete latent sites."""
    names = [drawn] if isinstance(drawn, str) else list(drawn)
    for name in names:
        if name not in discrete:
            raise ExportError(f"chains are to draw {name!r}, which is no discrete latent site (discrete: {', '.join(discrete) or 'none'})")
    return names


def _largest(part: Any, in_file: Any) -> int:
    """The largest value of a part of the position. in_file is the position's dtype after widening, if any."""
    return _LARGEST_WIDENED if in_file is not None and in_file != part.dtype else _LARGEST[part.dtype.name]


def value(part: Any, dtype: Any, in_file: Any = None) -> Any:
    """The values that a part of the position stands for."""
    largest = _largest(part, in_file)
    return jnp.clip(jnp.round(jax.lax.stop_gradient(part)), -largest, largest).astype(dtype)


def stored(dtype: Any) -> np.dtype[Any]:
    """The type in which a run has the values of a site that the model has in some type."""
    return np.dtype("int64" if np.dtype(dtype) == np.int64 else "int32")


def barrier(part: Any, inside: Any = True, in_file: Any = None) -> Any:
    """What is added to the log density: -inf unless all elements of a part of the position are inside, and small enough."""
    legal = jnp.all(inside) & jnp.all(jnp.abs(jax.lax.stop_gradient(part)) <= _largest(part, in_file))
    return jnp.where(legal, 0.0, -jnp.inf).astype(part.dtype)


def raised(first: Mapping[str, Any], attempt: Any, inside: Callable[[Values], Values]) -> Values:
    """The starts of an attempt, given first ones; inside says which elements of other values are in their supports.

    Counts that are observed bound latent ones from below more often than not, so further attempts add more, where the support has that.
    """
    step = jnp.left_shift(1, (attempt // _ATTEMPTS).astype("int32")) - 1
    first = {k: jnp.asarray(x).astype(stored(jnp.result_type(x))) for k, x in first.items()}
    more = {k: x + step.astype(x.dtype) for k, x in first.items()}
    legal = inside(more)
    return {k: jnp.where(legal[k], more[k], x) for k, x in first.items()}


def described(low: Any, high: Any) -> dict[str, Any]:
    """What the manifest says of a site that is drawn. low and high bound its elements, whatever other sites and data are; None: nothing does."""
    out: dict[str, Any] = {"drawn": True}
    largest = _LARGEST["float32"]
    if low is not None and abs(np.min(low)) <= largest:
        out["lowest"] = int(np.min(low))
        if high is not None and abs(np.max(high)) <= largest:
            out["values"] = int(np.max(high)) - out["lowest"] + 1
    return out


def note(names: Iterable[str], why: str) -> str:
    """What a run says of sites that chains draw though nobody asked for it."""
    return f"chains draw {', '.join(names)} by Gibbs steps, an element at a time. To sum out would mix better, but: {why}"
