"""PyMC's parameter checks and PyTensor's assertions, which PyMC's own conversion to JAX drops.

An invalid parameter makes a log density -inf, as in Model.compile_logp, unless the model has check_bounds=False. Where
PyMC would raise an exception, the checked value becomes NaN, because a compiled program cannot raise.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import jax.numpy as jnp
import numpy as np

from drey_export.errors import ExportError

# Operations whose result sums to -inf if an operand does: they add a Jacobian, or give a log density its shape.
_PASS_INFINITY_ON = ("Add", "Sum", "Alloc", "DimShuffle", "SpecifyShape")


@contextmanager
def enforced(check_bounds: bool) -> Iterator[None]:
    """Keeps the checks of graphs that are converted to JAX within the context, including those inside a scan."""
    import pymc.sampling.jax  # noqa: F401  (registers the conversions that are overridden here)
    from pymc.logprob.utils import CheckParameterValue
    from pytensor.link.jax.dispatch import jax_funcify
    from pytensor.raise_op import Assert, CheckAndRaise

    def convert(op: Any, node: Any, **_: Any) -> Callable[..., Any]:
        if isinstance(op, CheckParameterValue) and not check_bounds:
            return lambda value, *_: value
        return _guard(-np.inf) if _gives_zero_density(op) else _assertion(op, node)

    before = {op: jax_funcify.dispatch(op) for op in (CheckAndRaise, Assert, CheckParameterValue)}
    try:
        for op in before:
            jax_funcify.register(op, convert)
        yield
    finally:
        for op, conversion in before.items():
            jax_funcify.register(op, conversion)


def _gives_zero_density(op: Any) -> bool:
    """Reports whether an operation is a check that PyMC replaces with -inf."""
    return bool(getattr(op, "can_be_replaced_by_ninf", False))


def _guard(otherwise: float) -> Callable[..., Any]:
    """Returns a function of a value and conditions that gives the value if all of them hold."""

    def guard(value: Any, *conditions: Any) -> Any:
        return jnp.where(jnp.all(jnp.array(conditions)), value, otherwise)

    return guard


def _assertion(op: Any, node: Any) -> Callable[..., Any]:
    """Converts a check that raises in PyTensor. Integers have no NaN, and shapes must stay static, so they pass."""
    value, *conditions = node.inputs
    if not all(getattr(condition, "data", True) for condition in conditions):
        raise ExportError(f"an assertion of the model fails whatever its parameters are: {op.msg}")
    return _guard(np.nan) if getattr(value, "dtype", "").startswith("float") else lambda value, *_: value


def total_log_density(model: Any, densities: Sequence[Any]) -> Any:
    """Returns the sum of log densities with the outermost checks of each as separate terms, 0 or -inf for each element.

    PyMC's form, switch(all(conditions), logp, -inf), makes each row of the data depend on all others, which rules out
    sufficient statistics and subsampling. The only difference is that the sum is NaN where the unchecked formula is;
    samplers reject such a point as they do one of -inf.
    """
    import pytensor
    import pytensor.tensor as pt

    terms = []
    for term in densities:
        unchecked, conditions = _without_checks(term)
        terms.append(unchecked.sum())
        if model.check_bounds:
            zero = np.zeros((), pytensor.config.floatX)
            terms += [pt.switch(c, zero, np.full_like(zero, -np.inf)).sum() for c in conditions if not _always_holds(c)]
    return pt.add(*terms) if len(terms) > 1 else terms[0]


def _without_checks(term: Any) -> tuple[Any, list[Any]]:
    """Splits a log density into its formula and the elementwise conditions of the checks around it."""
    from pytensor.tensor.type import TensorType

    if not isinstance(term.type, TensorType):  # a variable of pymc.dims
        return _without_checks(term.values) if hasattr(term, "values") else (term, [])
    if term.owner and _gives_zero_density(term.owner.op):
        inner, conditions = _without_checks(term.owner.inputs[0])
        return inner, conditions + [c for condition in term.owner.inputs[1:] for c in _conjuncts(condition)]
    if _operation(term) in _PASS_INFINITY_ON:
        n = len(term.owner.inputs) if _operation(term) == "Add" else 1  # the others' further inputs are shapes
        parts = [_without_checks(x) for x in term.owner.inputs[:n]]
        if conditions := [c for _, found in parts for c in found]:
            inputs = [*(x for x, _ in parts), *term.owner.inputs[n:]]
            return term.owner.clone_with_new_inputs(inputs).outputs[0], conditions
    return term, []


def _conjuncts(condition: Any) -> list[Any]:
    """Returns arrays whose elements are all true exactly if those of a condition are."""
    if _operation(condition) in ("All", "MakeVector", "ScalarFromTensor"):
        return [c for x in condition.owner.inputs for c in _conjuncts(x)]
    return [condition]


def _always_holds(condition: Any) -> bool:
    """Recognises the bounds that the usual inverse links guarantee, which would cost a function call for each row."""
    if _operation(condition) not in ("LE", "GE"):
        return False
    low, high = condition.owner.inputs[:: 1 if _operation(condition) == "LE" else -1]
    if _operation(high) in ("Exp", "Sigmoid", "Softplus"):
        return _is_constant(low, 0)
    return _operation(low) == "Sigmoid" and _is_constant(high, 1)


def _is_constant(variable: Any, number: int) -> bool:
    if _operation(variable) == "DimShuffle":
        return _is_constant(variable.owner.inputs[0], number)
    return hasattr(variable, "data") and bool(np.all(variable.data == number))


def _operation(variable: Any) -> str:
    """Returns the class name of the operation that computes a variable, or of its scalar form if it is elementwise."""
    op = variable.owner.op if variable.owner else None
    return type(getattr(op, "scalar_op", op) if type(op).__name__ == "Elemwise" else op).__name__
