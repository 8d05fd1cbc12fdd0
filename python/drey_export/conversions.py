"""Conversions to JAX of the operations behind PyMC's KroneckerNormal and PolyaGamma, which apply only during export."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import jax.numpy as jnp

from drey_export import jacobi, polya_gamma


@contextmanager
def in_use(inputs: Sequence[Any], outputs: Sequence[Any]) -> Iterator[None]:
    """Registers the conversions that the graph from inputs to outputs needs, and restores PyTensor's afterwards."""
    from pymc.distributions.continuous import _PolyaGammaLogDistFunc
    from pytensor.graph.traversal import ancestors
    from pytensor.link.jax.dispatch import jax_funcify

    conversions: dict[Any, Any] = {_PolyaGammaLogDistFunc: _polya_gamma}
    found = [v for v in ancestors(outputs) if v.owner and type(_core_op(v)).__name__ == "Eigh"]
    sampled = [v for v in found if not set(inputs).isdisjoint(ancestors([v]))]  # PyTensor computes the others
    # Unlike JAX's derivative, jacobi's is finite for the repeated eigenvalues that Kronecker factors often have.
    if sampled and all(map(_is_of_kronecker_normal, sampled)):
        conversions[type(_core_op(sampled[0]))] = _eigh
    before = {op: jax_funcify.dispatch(op) for op in conversions}
    try:
        for op, conversion in conversions.items():
            jax_funcify.register(op, conversion)
        yield
    finally:
        for op, conversion in before.items():
            jax_funcify.register(op, conversion)


def _core_op(variable: Any) -> Any:
    return getattr(variable.owner.op, "core_op", variable.owner.op)


def _is_of_kronecker_normal(variable: Any) -> bool:
    """Reports whether a log density of PyMC's multivariate.py made a variable. Only KroneckerNormal's calls eigh."""
    module = os.path.join("pymc", "distributions", "multivariate.py")
    stacks = getattr(variable.tag, "trace", None) or []
    return any(file.endswith(module) and function == "logp" for stack in stacks for file, _, function, *_ in stack)


def _eigh(op: Any, **_: Any) -> Any:
    def eigh(a: Any) -> Any:
        triangle = jnp.tril(a if op.lower else a.T)  # LAPACK reads only one
        return jacobi.eigh(triangle + jnp.tril(triangle, -1).T)

    return eigh


def _polya_gamma(op: Any, **_: Any) -> Any:
    if not op.get_pdf:
        raise NotImplementedError("the CDF of a PolyaGamma, which truncation and censoring need, is not supported")
    return polya_gamma.log_density
