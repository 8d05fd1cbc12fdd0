"""Constant folding of PyTensor's operations while JAX traces: shapes, indices and whatever else the data determine."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
import pytensor
from pytensor.raise_op import CheckAndRaise
from pytensor.scalar.basic import ScalarOp, ScalarType
from pytensor.tensor.basic import ARange, Join, MakeVector, ScalarFromTensor, TensorFromScalar
from pytensor.tensor.elemwise import CAReduce, DimShuffle, Elemwise
from pytensor.tensor.shape import Reshape, Shape, Shape_i, SpecifyShape
from pytensor.tensor.subtensor import AdvancedSubtensor, Subtensor

# The operations that shapes and indices are made of. NumPy runs them without a compiler.
_FOLDED = (
    *(Elemwise, ScalarOp, CAReduce, DimShuffle, ScalarFromTensor, TensorFromScalar),
    *(ARange, Join, MakeVector, Reshape, Subtensor, AdvancedSubtensor),
)


def dtype_in_jax(dtype: Any) -> Any:
    """Returns the dtype that JAX computes with. A model whose floatX is float32 gets the precision of its position."""
    return jax.dtypes.canonicalize_dtype(np.float64 if dtype == pytensor.config.floatX else dtype)


def is_known(x: Any) -> bool:
    """Reports whether a value is a number or an array whose elements are known before sampling."""
    if isinstance(x, tuple):  # a shape
        return all(map(is_known, x))
    return isinstance(x, (int, float, np.generic, np.ndarray, jax.Array)) and not isinstance(x, jax.core.Tracer)


def results(node: Any, operands: Sequence[Any]) -> list[Any] | None:
    """Returns a node's results as NumPy arrays, or None if they are not known. A shape needs no known elements."""
    op = node.op
    if isinstance(op, (Shape, Shape_i)) and operands[0] is not None:
        shape = np.array(np.shape(operands[0]), np.int64)
        return [shape if isinstance(op, Shape) else np.asarray(shape[op.i])]
    if isinstance(op, (CheckAndRaise, SpecifyShape)) and getattr(node.outputs[0], "dtype", "").startswith("int"):
        return [np.asarray(operands[0])] if is_known(operands[0]) else None
    if not isinstance(op, _FOLDED) or not all(map(is_known, operands)):
        return None
    arrays = [np.asarray(x, v.dtype) for x, v in zip(operands, node.inputs, strict=True)]
    typed = [x[()] if isinstance(v.type, ScalarType) else x for x, v in zip(arrays, node.inputs, strict=True)]
    storage: list[list[Any]] = [[None] for _ in node.outputs]
    with np.errstate(all="ignore"):
        op.perform(node, typed, storage)
    return [np.asarray(x, v.dtype) for (x,), v in zip(storage, node.outputs, strict=True)]


def for_jax(x: Any) -> Any:
    """Returns a known array in the form that PyTensor's conversions expect of a constant. Others are unchanged."""
    if not isinstance(x, (np.ndarray, np.generic)):
        return x
    with jax.ensure_compile_time_eval():
        return jnp.asarray(x) if x.ndim else x.item()
