"""Detects a log density that depends on the signs of eigenvectors or singular vectors.

The signs are arbitrary, and drey's differ from LAPACK's. The draws of such a model would give wrong predictions in
Python.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import jax
import numpy as np
from jax.interpreters import mlir

from drey_export import factorisations, host, rules

# A dependence on any one sign, or product of signs, goes unnoticed in a trial with probability 1/2.
_TRIALS = 30

# Which results of a primitive are vectors.
_VECTORS = {"eigh": slice(0, 1), "svd": slice(1, 3)}


def decompositions(jaxpr: Any) -> list[Any]:
    """Returns the operations whose eigenvectors or singular vectors a program uses."""
    used = {id(v) for eqn in jaxpr.eqns for v in eqn.invars} | {id(v) for v in jaxpr.outvars}
    found = []
    for eqn in jaxpr.eqns:
        if any(id(v) in used for v in eqn.outvars[_VECTORS.get(eqn.primitive.name, slice(0))]):
            found.append(eqn)
        found += [x for inner in rules.within(eqn) for x in decompositions(inner)]
    return found


def matter(density: Callable[..., Any], position: Any, columns: Sequence[Any]) -> bool:
    """Reports whether density(position, *columns) changes when the vectors get random signs, in any of three points."""
    random = np.random.default_rng(0)

    def flipped(name: str) -> Any:
        def results(a: Any, **parameters: Any) -> Sequence[Any]:
            out = list(getattr(factorisations, name)(a, **parameters))
            shape = jax.ShapeDtypeStruct((max(a.shape[-2:]),), a.dtype)
            signs = jax.pure_callback(lambda: random.choice([-1, 1], shape.shape).astype(shape.dtype), shape)
            if name == "eigh":
                out[0] *= signs[: out[0].shape[-1]]
            elif len(out) == 3:
                out[1:] = out[1] * signs[: out[1].shape[-1]], out[2] * signs[: out[2].shape[-2], None]
            return out

        return mlir.lower_fun(results)

    traced = jax.jit(density).trace(position, *columns)
    flips = {getattr(jax.lax.linalg, f"{name}_p"): flipped(name) for name in _VECTORS}
    compiled = rules.lower(traced, host.platform(), flips).compile()
    for radius in (1, 0.3, 0.1):  # the density may be undefined far from the origin
        at = random.uniform(-radius, radius, position.shape).astype(position.dtype)
        values = np.array([np.asarray(compiled(at, *columns)) for _ in range(_TRIALS)])
        if not np.allclose(values, values[0], rtol=np.finfo(values.dtype).eps ** 0.5, equal_nan=True):
            return True
    return False
