"""Evaluates PyTensor's graphs in JAX, one operation at a time, with PyTensor's conversion of each operation.

PyTensor's own conversion of a graph generates Python source. Unlike that, this one computes shapes and indices before
sampling, so that JAX sees them as constants, reports errors at the user's line, and protects the gradient.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
import pymc.sampling.jax  # noqa: F401  (registers conversions)
from pytensor.graph.basic import Constant
from pytensor.graph.fg import FunctionGraph
from pytensor.graph.traversal import ancestors
from pytensor.link.jax.dispatch import jax_funcify, jax_typify
from pytensor.tensor.basic import ARange
from pytensor.tensor.shape import Reshape

from drey_export import errors, pymc_gradient, pymc_known, pymc_padded, pymc_rewrites, pymc_scan
from drey_export.errors import ExportError

_VARYING_LENGTH = (
    "the length of an array depends on a sampled value{place}, but drey needs fixed lengths. Keep the whole array and "
    "mask it, as in pt.switch(pt.arange(n) < k, x, 0) for x[:k], or pt.switch(x > 0, x, 0) for x[x > 0]"
)


@dataclass(frozen=True)
class _Scope:
    """Where a graph is converted: at the top, or inside operations, of which `outer` has variables, innermost first."""

    place: Callable[[Any], str]
    masks: Callable[[Any], pymc_gradient.Masks | None]
    outer: tuple[Any, ...] = ()


_scope: ContextVar[_Scope] = ContextVar("scope")


def jaxified(
    inputs: Sequence[Any], outputs: Sequence[Any], place: Callable[[Any], str], sampled: Sequence[Any] = ()
) -> Any:
    """Returns the function from inputs to outputs in JAX, after PyTensor's rewrites.

    place returns ' (FILE:LINE)' for a variable. If the function is a log density that will be differentiated, sampled
    has the inputs that are parameters.
    """

    def masks(graph: Any) -> pymc_gradient.Masks | None:
        return pymc_gradient.of_density(graph, [x not in sampled for x in inputs]) if sampled else None

    with _registered(), _entered(_Scope(place, masks)):
        return Graph(pymc_rewrites.rewritten(inputs, pymc_scan.with_loops(outputs)))


@contextmanager
def _registered() -> Iterator[None]:
    """Replaces PyTensor's conversion of graphs, and of the operations that it allows only constant sizes."""
    conversions: dict[Any, Any] = {kind: Graph for kind in FunctionGraph.__mro__[:-1] if kind in jax_funcify.registry}
    conversions[ARange] = lambda op, **_: lambda start, stop, step: jnp.arange(start, stop, step, dtype=op.dtype)
    conversions[Reshape] = lambda op, **_: lambda x, shape: jnp.reshape(x, np.asarray(shape).tolist())
    before = {kind: jax_funcify.dispatch(kind) for kind in conversions}
    try:
        for kind, conversion in conversions.items():
            jax_funcify.register(kind, conversion)
        yield
    finally:
        for kind, conversion in before.items():
            jax_funcify.register(kind, conversion)


@contextmanager
def _entered(scope: _Scope) -> Iterator[None]:
    token = _scope.set(scope)
    try:
        yield
    finally:
        _scope.reset(token)


class Graph:
    """A PyTensor graph as a function of JAX arrays, which returns a tuple."""

    def __init__(self, graph: Any, **_: Any) -> None:
        graph = pymc_rewrites.unfused(graph)
        self.inputs, self.outputs, self.nodes = list(graph.inputs), list(graph.outputs), list(graph.toposort())
        self._scope, self._origins = _scope.get(), getattr(graph, "origins", {})
        used = [*self.outputs, *(x for node in self.nodes for x in node.inputs)]
        self.constants = {x: jax_typify(x.data, variable=x) for x in dict.fromkeys(used) if isinstance(x, Constant)}
        masks = self._scope.masks(graph)
        self._functions = {node: self._converted(node, masks) for node in self.nodes}

    def _converted(self, node: Any, masks: pymc_gradient.Masks | None) -> Any:
        def inner(graph: Any) -> pymc_gradient.Masks | None:
            return masks.within(node, graph) if masks else None

        with _entered(replace(self._scope, masks=inner, outer=self._written(node))):
            function = jax_funcify(node.op, node=node, storage_map={})
        return pymc_gradient.protected(node, function, masks) if masks else function

    def __call__(self, *inputs: Any) -> tuple[Any, ...]:
        return self.evaluate_graph(inputs)

    def evaluate_graph(self, inputs: Sequence[Any], instead: Any = None) -> tuple[Any, ...]:
        """Returns the outputs. instead(node, operands) may return a node's results, or None to leave it as it is."""
        values = self.constants | dict(zip(self.inputs, inputs, strict=True))
        for node in self.nodes:
            operands = [values[x] for x in node.inputs]
            with self.located(node):
                results = instead(node, operands) if instead else None
                values.update(zip(node.outputs, results or self._apply(node, operands), strict=True))
        for x in self.outputs:
            if isinstance(values[x], pymc_padded.Padded):
                with self.located(x.owner):
                    raise pymc_padded.UnsupportedUse
        return tuple(_widened(values[x], "float32") for x in self.outputs)

    def _apply(self, node: Any, operands: Sequence[Any]) -> list[Any]:
        if any(isinstance(x, pymc_padded.Padded) for x in operands):
            return [pymc_padded.apply(node, self._functions[node], operands)]
        if (known := pymc_known.results(node, operands)) is not None:
            return [pymc_known.for_jax(x) for x in known]
        results = self._functions[node](*_promoted(node, operands))
        return [results] if len(node.outputs) == 1 else list(results)

    @contextmanager
    def located(self, node: Any) -> Iterator[None]:
        """Turns what an operation raises into an error with the line of the model that made it."""
        try:
            yield
        except (ExportError, pymc_scan.Ragged):
            raise
        except Exception as e:
            if errors.place(e):  # the user's own JAX code, wrapped in an operation
                raise
            places = map(self._scope.place, [*self._written(node), *ancestors(node.inputs)])
            raise ExportError(_message(e, next(filter(None, places), ""))) from e

    def _written(self, node: Any) -> tuple[Any, ...]:
        """Returns the variables that may have the line of a node, best first."""
        return (*(self._origins.get(x, x) for x in node.outputs), *node.outputs, *self._scope.outer)


def _promoted(node: Any, operands: Sequence[Any]) -> Sequence[Any]:
    """Widens operands to float64 where PyTensor does.

    JAX would keep float32, because scalar constants have lost their type. It also computes a function of int32 or
    boolean arrays, such as log or a quotient, in float32.
    """
    wide = type(node.op).__name__ == "Elemwise" and node.outputs[0].dtype == "float64"
    if wide and not any(x.dtype.startswith("float") for x in node.inputs):
        return [jnp.asarray(x, pymc_known.dtype_in_jax("float64")) for x in operands]
    return [_widened(x, "float64" if wide else "float32") for x in operands]


def _widened(x: Any, dtype: str) -> Any:
    wanted = pymc_known.dtype_in_jax(dtype)
    return x.astype(wanted) if getattr(x, "dtype", None) == np.float32 and wanted != np.float32 else x


def _message(error: Exception, place: str) -> str:
    """Describes an error without JAX's advice, which names functions that a PyMC model can't call."""
    if isinstance(error, pymc_padded.Limit):
        return error.message.format(place=place)
    said = errors.words_of(error).strip().splitlines()[0]
    traced = isinstance(error, (jax.errors.JAXTypeError, jax.errors.JAXIndexError))
    if traced or "static start/stop/step" in said or "concrete value" in said:
        return _VARYING_LENGTH.format(place=place)
    return f"the model can't be evaluated{place}: {said}"
