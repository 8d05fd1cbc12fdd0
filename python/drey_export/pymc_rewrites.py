"""PyTensor's rewrites for JAX, with a record of which of the model's variables each new one was made for."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytensor.tensor as pt
from pytensor.compile import mode
from pytensor.compile.sharedvalue import SharedVariable
from pytensor.graph.features import Feature
from pytensor.graph.fg import FunctionGraph
from pytensor.graph.replace import clone_replace
from pytensor.graph.traversal import graph_inputs
from pytensor.scalar.basic import Composite
from pytensor.tensor.elemwise import Elemwise
from pytensor.tensor.random.type import RandomType


class _Origins(Feature):
    """Many rewrites drop the stack trace that has the user's line. New nodes are imported before they replace any."""

    def __init__(self) -> None:
        self.of: dict[Any, Any] = {}
        self._new: list[Any] = []

    def on_import(self, graph: Any, node: Any, reason: Any) -> None:
        self._new += node.outputs

    def on_change_input(self, graph: Any, node: Any, i: int, old: Any, new: Any, reason: Any = None) -> None:
        for x in self._new:
            self.of.setdefault(x, self.of.get(old, old))
        self._new = []


def rewritten(inputs: Sequence[Any], outputs: Sequence[Any]) -> Any:
    """Returns the graph that pymc.sampling.jax converts. Its attribute `origins` maps new variables to the model's."""
    shared = [x for x in graph_inputs(outputs) if isinstance(x, SharedVariable)]
    if any(isinstance(x.type, RandomType) for x in shared):
        raise ValueError("the graph draws random numbers")
    outputs = clone_replace(list(outputs), replace={x: pt.constant(x.get_value(borrow=True)) for x in shared})
    graph, origins = FunctionGraph(list(inputs), outputs, clone=True), _Origins()
    graph.attach_feature(origins)
    mode.JAX.excluding("fusion").optimizer.rewrite(graph)
    graph.origins = origins.of
    return graph


def unfused(graph: Any) -> Any:
    """Returns a graph with a node for each elementwise operation. PyTensor 2 fuses them in the bodies of scans."""

    def is_fused(node: Any) -> bool:
        return isinstance(node.op, Elemwise) and isinstance(node.op.scalar_op, Composite)

    if not any(map(is_fused, graph.toposort())):
        return graph
    graph = FunctionGraph(graph.inputs, graph.outputs, clone=True)
    while node := next(filter(is_fused, graph.toposort()), None):
        scalars = node.op.scalar_op.fgraph
        arrays = dict(zip(scalars.inputs, node.inputs, strict=True))
        for inner in scalars.toposort():
            operands = [arrays[x] if x in arrays else pt.constant(x.data, dtype=x.dtype) for x in inner.inputs]
            arrays.update(zip(inner.outputs, Elemwise(inner.op)(*operands, return_list=True), strict=True))
        graph.replace_all([(old, arrays[x]) for old, x in zip(node.outputs, scalars.outputs, strict=True)])
    return graph
