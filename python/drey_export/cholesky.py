"""The gradient of a Cholesky factor as one operation.

JAX differentiates a factorisation with two triangular solves and a matrix product. drey has the reverse-mode algorithm
of Murray (2016), arXiv 1602.07527, which takes a sixth of that arithmetic.
"""

from collections.abc import Callable
from typing import Any

import jax
import jax.extend
import jax.numpy as jnp
from jax.scipy.linalg import solve_triangular

# Smaller matrices gain nothing.
LEAST_ROWS = 8

# The operations whose inner programs are differentiated in reverse mode as they stand.
_TRANSPARENT = {"jit", "pjit", "closed_call", "scan", "cond"}


def with_fast_cholesky(function: Callable[..., Any]) -> Callable[..., Any]:
    """A scalar function with the same values, whose Cholesky factors have drey's reverse-mode rule.

    It rewrites the function's jaxpr: a rule registered with JAX would stay in the caches of the user's own programs.
    """

    def rewritten(*args: Any) -> Any:
        traced = jax.make_jaxpr(function)(*args)
        closed = _rewrite(traced)
        if closed is traced:  # errors of differentiation then have the user's line in their traceback
            return function(*args)
        return jax.extend.core.jaxpr_as_fun(closed)(*jax.tree.leaves(args))[0]

    return rewritten


def _rewrite(closed: Any) -> Any:
    """A closed jaxpr with its factorisations replaced; the same object if it has none."""
    eqns = [_rewrite_equation(eqn) for eqn in closed.jaxpr.eqns]
    if all(new is old for new, old in zip(eqns, closed.jaxpr.eqns, strict=True)):
        return closed
    return jax.extend.core.ClosedJaxpr(closed.jaxpr.replace(eqns=eqns), closed.consts)


def _rewrite_equation(eqn: Any) -> Any:
    if eqn.primitive.name == "cholesky":
        matrix = eqn.invars[0].aval
        if matrix.shape[-1] < LEAST_ROWS or not jnp.issubdtype(matrix.dtype, jnp.floating):
            return eqn
        (call,) = jax.make_jaxpr(jax.jit(_factor))(jax.ShapeDtypeStruct(matrix.shape, matrix.dtype)).eqns
        return eqn.replace(primitive=call.primitive, params=call.params)
    if eqn.primitive.name not in _TRANSPARENT:
        return eqn
    changed = {}
    for key in ("jaxpr", "call_jaxpr"):
        if key in eqn.params and (inner := _rewrite(eqn.params[key])) is not eqn.params[key]:
            changed[key] = inner
    branches = eqn.params.get("branches", ())
    rewritten = tuple(map(_rewrite, branches))
    if any(new is not old for new, old in zip(rewritten, branches, strict=True)):
        changed["branches"] = rewritten
    return eqn.replace(params={**eqn.params, **changed}) if changed else eqn


def _plain(matrix: Any) -> Any:
    return jax.lax.linalg.cholesky_p.bind(matrix)


def _adjoint(factor: Any, cotangent: Any) -> Any:
    """What drey.cholesky_vjp computes, for other readers of the program: equation 10 of Murray (2016)."""

    def half_lower(x: Any) -> Any:
        return jnp.tril(x, -1) + x * jnp.eye(x.shape[-1], dtype=x.dtype) / 2

    half = solve_triangular(factor, half_lower(jnp.tril(factor).mT @ jnp.tril(cotangent)), trans=1, lower=True)
    whole = solve_triangular(factor, half.mT, trans=1, lower=True)
    return half_lower(whole + whole.mT)


def _forward(matrix: Any) -> tuple[Any, Any]:
    factor = _plain(matrix)
    return factor, factor


def _backward(factor: Any, cotangent: Any) -> tuple[Any]:
    return (jax.lax.composite(_adjoint, name="drey.cholesky_vjp", version=1)(factor, cotangent),)


_factor = jax.custom_vjp(_plain)
_factor.defvjp(_forward, _backward)
