"""The pymc.Data of a model as inputs of its programs, so that other values need no new export.

Data that decide a shape, or that PyTensor processes with more than simple operations, stay constants.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

import jax

from drey_export import observations
from drey_export.errors import ExportError
from drey_export.lowering import Programs
from drey_export.reuse import Export

# What a program may do with data alone. PyTensor computes the rest, such as a factorisation, once and with LAPACK.
_SIMPLE = """AdvancedSubtensor AdvancedSubtensor1 All Alloc Any CheckAndRaise Assert DimShuffle Dot Elemwise Join
MakeVector Matmul Max Min Reshape ScalarFromTensor SpecifyShape Subtensor Sum TensorFromScalar ViewOp"""

_current: ContextVar[DataInputs | None] = ContextVar("data_inputs", default=None)


def replaceable(model: Any) -> list[Any]:
    """Returns the data of a model that can be inputs."""
    from pytensor.tensor.type import TensorType

    needed = [rv for rv in model.free_RVs if not rv.dtype.startswith("float")]  # the file states their bounds
    constant = _sources(needed)
    observed = [model.rvs_to_values[rv] for rv in model.observed_RVs]
    constant |= _sources(_folded([*model.basic_RVs, *model.deterministics, *model.potentials, *observed]))
    columns = observations.columns_of_pymc(model)
    shared = [v for v in model.data_vars if hasattr(v, "get_value") and isinstance(v.type, TensorType)]
    return [v for v in shared if v.name in columns and v not in constant]


def exported(export: Callable[[Sequence[Any]], Export], data: Sequence[Any]) -> Export:
    """Returns export(data), or export([]) if a program needs the values of these data while it is traced."""
    try:
        first = export(data)
    except ExportError:
        if not data:
            raise
    else:
        if not (data and first.programs.incomplete):
            return first
        second = export([])
        return first if list(first.lowered) == list(second.lowered) else second
    return export([])


def of_initial_point(model: Any, initvals: Sequence[Mapping[Any, Any]]) -> set[str]:
    """Returns the names of the data that PyMC's initial point depends on."""
    given = [x for values in (model.rvs_to_initial_values, *initvals) for x in values.values() if hasattr(x, "owner")]
    return {v.name for v in _sources([*model.free_RVs, *given])}


def _operands(v: Any) -> Sequence[Any]:
    """Returns the variables on whose values, and not only shapes, another one directly depends."""
    return v.owner.inputs if v.owner and type(v.owner.op).__name__ not in ("Shape", "Shape_i") else ()


def _sources(variables: Iterable[Any]) -> set[Any]:
    from pytensor.graph.traversal import walk

    return {v for v in walk(variables, _operands) if hasattr(v, "get_value")}


def _folded(outputs: Sequence[Any]) -> Iterator[Any]:
    """Yields the variables that no random one enters, and that have to be computed before the export."""
    from pytensor.graph.traversal import ancestors, general_toposort
    from pytensor.tensor.random.type import RandomType

    random: set[Any] = set()
    for v in general_toposort(list(ancestors(outputs)), _operands):
        op = type(getattr(v.owner.op, "core_op", v.owner.op)).__name__ if v.owner else None
        if op is not None and "Subtensor" in op:
            yield from (x for x in v.owner.inputs[1:] if getattr(x, "dtype", "") == "bool" and x not in random)
        if isinstance(v.type, RandomType) or not random.isdisjoint(_operands(v)):
            random.add(v)
        elif op is not None and op not in _SIMPLE.split() and _operands(v):
            yield v
        elif getattr(v.type, "ndim", 0) == 0 and getattr(v, "dtype", "").startswith(("int", "uint")):
            yield v  # a size, the end of a slice or a number of steps


class DataInputs(Programs):
    """Programs that take some data of a model as inputs, besides other columns."""

    def __init__(self, model: Any, variables: Sequence[Any], others: Mapping[str, Any]) -> None:
        columns = observations.columns_of_pymc(model)
        super().__init__({v.name: columns[v.name] for v in variables} | dict(others))
        self.data |= columns
        self.inputs = {v: v.type.clone(shape=columns[v.name].shape)(name=v.name) for v in variables}
        self.incomplete = False  # whether a program could not be traced
        self._values: Mapping[str, Any] = {}

    @contextmanager
    def in_use(self) -> Iterator[None]:
        """Makes the graphs that are converted within the context depend on the inputs."""
        token = _current.set(self)
        try:
            yield
        finally:
            _current.reset(token)

    def add(self, name: str, function: Callable[..., Any], arguments: Sequence[Any]) -> Any:
        """Traces a program, whose data the converted graphs read meanwhile."""

        def reading(*args: Any) -> Any:
            self._values = args[-1]
            try:
                return function(*args)
            finally:
                self._values = {}

        try:
            return super().add(name, reading, arguments)
        except Exception:
            self.incomplete = True
            raise

    def arguments(self, variables: Sequence[Any]) -> list[Any]:
        """Returns the values of some data in the program that is being traced."""
        return [self._values[v.name].astype(jax.dtypes.canonicalize_dtype(v.dtype)) for v in variables]

    def observed(self, model: Any, convert: Callable[..., Any]) -> dict[str, Callable[[], Any]]:
        """Returns a function for the observations of each variable that observes inputs."""
        values = {rv.name: model.rvs_to_values[rv] for rv in model.observed_RVs}
        return {name: convert([], [x]) for name, x in values.items() if not _sources([x]).isdisjoint(self.inputs)}


def with_inputs(convert: Callable[..., Any]) -> Callable[..., Any]:
    """Decorates convert(inputs, outputs, …), which turns a graph into a JAX function, to pass it the data in use."""

    @functools.wraps(convert)
    def converted(inputs: Sequence[Any], outputs: Sequence[Any], *more: Any) -> Any:
        from pytensor.graph.replace import clone_replace
        from pytensor.graph.traversal import graph_inputs

        programs = _current.get()
        used = [v for v in graph_inputs(outputs) if v in programs.inputs] if programs else []
        if programs is None or not used:
            return convert(inputs, outputs, *more)
        replaced = {v: programs.inputs[v] for v in used}
        function = convert([*inputs, *replaced.values()], clone_replace(list(outputs), replace=replaced), *more)
        return lambda *values: function(*values, *programs.arguments(used))

    return converted
