"""Makes JAX read the present contents of NumPy arrays.

With x64 off, recent versions of JAX remember the 32-bit copy of an array by the array's identity, for as long as some
jaxpr holds that copy, which its own caches do. A model whose array has been changed in place would be traced with the
old values, even with x64 on.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

import jax
import numpy as np
from jax._src import dtypes

# By identity and x64 mode, each array and its stand-in. One stand-in for all uses keeps the array one constant.
_views: ContextVar[dict[tuple[int, bool], tuple[Any, Any]] | None] = ContextVar("views", default=None)


@contextmanager
def bypassed() -> Iterator[None]:
    """Gives JAX a new view of each NumPy array that this thread passes to it within the context."""
    original = getattr(dtypes, "canonicalize_value", None)
    if original is None or _views.get() is not None:  # an earlier JAX, which has no such cache, or an inner context
        yield
        return

    def canonicalize(x: Any) -> Any:
        if type(x) is np.ndarray and (views := _views.get()) is not None:
            _, x = views.setdefault((id(x), jax.config.jax_enable_x64), (x, x.view()))
        return original(x)

    token = _views.set({})
    dtypes.canonicalize_value = canonicalize
    try:
        yield
    finally:
        dtypes.canonicalize_value = original
        _views.reset(token)
