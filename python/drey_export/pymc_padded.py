"""The results of a scan that `until` ends at a step which depends on parameters, and the operations on them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import jax.numpy as jnp
from pytensor.raise_op import CheckAndRaise
from pytensor.tensor.elemwise import Elemwise
from pytensor.tensor.math import Max, Min, Prod, Sum
from pytensor.tensor.shape import Shape, Shape_i
from pytensor.tensor.subtensor import Subtensor, indices_from_subtensor


class Limit(Exception):
    """Something that PyTensor can compute and drey can't. The message has a field for the place in the model."""

    message = ""


class UnsupportedUse(Limit):
    """An operation needs the length of a padded array before sampling."""

    message = (
        "the result of a scan with until has a length that depends on a sampled value{place}. Take an element of it, "
        "such as x[-1], or its sum, product, mean, maximum, minimum or length"
    )


@dataclass(frozen=True)
class Padded:
    """An array with `length` rows, followed by copies of the last.

    Copies are valid operands wherever that row is, so they bring no NaN into a gradient.
    """

    rows: Any
    length: Any


def apply(node: Any, function: Any, operands: Sequence[Any]) -> Any:
    """Returns the result of a node that has a padded operand. function computes it for ordinary arrays."""
    op = node.op
    x = next(x for x in operands if isinstance(x, Padded))
    plain = [y.rows if isinstance(y, Padded) else y for y in operands]
    if isinstance(op, Elemwise) and len(node.outputs) == 1:
        if all(isinstance(y, Padded) or jnp.shape(y)[0] == 1 for y in operands):
            return _combined(function, operands, x.length)
    elif x is not operands[0]:
        raise UnsupportedUse
    elif isinstance(op, (Shape, Shape_i)):
        shape = (x.length, *x.rows.shape[1:])
        return jnp.array(shape) if isinstance(op, Shape) else shape[op.i]
    elif isinstance(op, Subtensor):
        return _indexed(x, *indices_from_subtensor(operands[1:], op.idx_list))
    elif isinstance(op, CheckAndRaise):
        return Padded(function(*plain), x.length)
    elif isinstance(op, (Sum, Prod, Max, Min)):
        if op.axis is not None and 0 not in op.axis:
            return Padded(function(x.rows), x.length)
        if isinstance(op, (Max, Min)):
            return function(x.rows)
        valid = jnp.expand_dims(jnp.arange(len(x.rows)) < x.length, range(1, x.rows.ndim))
        return function(jnp.where(valid, x.rows, x.rows.dtype.type(isinstance(op, Prod))))
    raise UnsupportedUse


def _combined(function: Any, operands: Sequence[Any], length: Any) -> Padded:
    """Applies an elementwise function. The operands have the same length, as PyTensor requires, but any padding."""
    n = min(len(x.rows) for x in operands if isinstance(x, Padded))
    return Padded(function(*(x.rows[:n] if isinstance(x, Padded) else x for x in operands)), length)


def _indexed(x: Padded, first: Any = slice(None), *rest: Any) -> Any:
    rows = x.rows[(slice(None), *rest)]
    if not isinstance(first, slice):
        i = jnp.where(first < 0, first + x.length, first)
        return rows[jnp.where((i >= 0) & (i < x.length), i, len(rows))]  # index_guards rejects what is out of range
    if not (first.step is None or isinstance(first.step, int) and first.step == 1):
        raise UnsupportedUse

    def bound(i: Any, default: Any) -> Any:
        return default if i is None else jnp.clip(jnp.where(i < 0, i + x.length, i), 0, x.length)

    start, stop = bound(first.start, 0), bound(first.stop, x.length)
    taken = jnp.take(rows, jnp.minimum(start + jnp.arange(len(rows)), stop - 1), axis=0, mode="clip")
    return Padded(taken, jnp.maximum(stop - start, 0))
