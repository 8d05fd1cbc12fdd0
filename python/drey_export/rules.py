"""How drey lowers the primitives for which JAX's own rules call a library, are inexact or write a large program."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from jax.extend.mlir.dialects import chlo
from jax.interpreters import mlir

from drey_export import betainc, factorisations

# drey has these special functions as single operations; JAX 0.12 expands some into hundreds.
SPECIAL = ("lgamma", "digamma", "erf", "erfc", "erf_inv", "bessel_i1e")


def lower(traced: Any, platform: str, rules: dict[Any, Any]) -> Any:
    """Lowers a traced function with rules for some primitives.

    The keyword is private. A JAX without it writes slower special functions, and decompositions are then refused.
    """
    if "_private_parameters" not in inspect.signature(traced.lower).parameters:
        return traced.lower(lowering_platforms=(platform,))
    parameters = mlir.LoweringParameters(override_lowering_rules=tuple(rules.items()))
    return traced.lower(lowering_platforms=(platform,), _private_parameters=parameters)


def of(jaxpr: Any) -> dict[Any, Any]:
    """Returns drey's rules for a program."""
    rules = {getattr(jax.lax, f"{name}_p"): _single(getattr(chlo, name)) for name in SPECIAL}
    for name in ("lu", "qr", "eigh", "svd"):
        rules[getattr(jax.lax.linalg, f"{name}_p")] = mlir.lower_fun(getattr(factorisations, name))
    rules[jax.lax.regularized_incomplete_beta_p] = mlir.lower_fun(betainc.betainc, multiple_results=False)
    for eqn in equations(jaxpr):
        if eqn.primitive.name == "pure_callback":  # JAX does not export the primitive
            rules[eqn.primitive] = mlir.lower_fun(_failed_check)
    return rules


def _single(operation: Callable[[Any], Any]) -> Callable[..., list[Any]]:
    return lambda ctx, x, **_: [operation(x)]


def is_check(callback: Any) -> bool:
    """Reports whether a callback only raises a run-time error of Equinox, as Diffrax and Optimistix do on failure."""
    function = getattr(callback, "callback_func", callback)
    return getattr(function, "__module__", None) == "equinox._errors"


def _failed_check(*_: Any, callback: Any, result_avals: Any, **__: Any) -> list[Any]:
    """Returns NaN instead of raising, as with EQX_ON_ERROR=nan, so that the sampler rejects the point."""
    if not is_check(callback):
        raise NotImplementedError("primitive 'pure_callback'")

    def invalid(dtype: Any) -> Any:
        return np.iinfo(dtype).max if jnp.issubdtype(dtype, jnp.integer) else np.nan

    return [jnp.full(x.shape, invalid(x.dtype), x.dtype) for x in result_avals]


def within(eqn: Any) -> list[Any]:
    """Returns the programs that an operation calls."""
    values = jax.tree.leaves(list(eqn.params.values()), is_leaf=lambda x: hasattr(x, "eqns"))
    return [getattr(x, "jaxpr", x) for x in values if hasattr(x, "eqns")]


def equations(jaxpr: Any) -> Iterator[Any]:
    """Yields the operations of a program, and of those that it calls."""
    for eqn in jaxpr.eqns:
        yield eqn
        for inner in within(eqn):
            yield from equations(inner)
