"""Recognises a PyMC model that has been exported before, by the structure and the constants of its graphs.

The graph of the log density counts too, because it shows what the user's functions return now, such as the logp of a
CustomDist or the bounds of a transform.
"""

from __future__ import annotations

import weakref
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from drey_export import layout, observations, reuse
from drey_export.pymc_density import Density

# Operations that call a Python function, which may compute something else each time.
_WRAPPERS = ("JAXOp", "FromFunctionOp")


def lookup(density: Density, options: Mapping[str, Any] | None) -> reuse.Lookup:
    """Returns the cache's view of a model, for pymc_model's options. Without options nothing is reused."""
    columns = observations.columns_of_pymc(density.model)
    key = None if options is None else weakref.ref(density.model)
    return reuse.Lookup(key, columns, lambda _: _fingerprint(density, options or {}, columns))


def relabelled(export: reuse.Export, model: Any) -> reuse.Export:
    """Returns an export with the model's present coordinates, which pymc.set_data may have changed."""
    labels = {str(dim): x for dim, x in model.coords.items() if str(dim) in export.manifest["coords"]}
    return replace(export, manifest={**export.manifest, **layout.coordinates(labels)})


def of_density(density: Density) -> Any:
    """Describes the log density apart from the values of pymc.Data, or returns None if it has opaque operations."""
    graphs = _Graphs(set(density.model.data_vars))
    try:
        return graphs.of(density.terms), graphs.nodes
    except Exception:  # as in _fingerprint
        return None


def _fingerprint(density: Density, options: Mapping[str, Any], columns: Collection[str]) -> Any:
    import pytensor

    model = density.model
    groups = [model.free_RVs, list(dict.fromkeys(model.observed_RVs)), model.deterministics, model.potentials]
    starts = [model.rvs_to_initial_values, *options["initvals"]]
    try:
        graphs = _Graphs({v for v in model.data_vars if v.name in columns})
        return [
            graphs.of([*groups, [model.rvs_to_values[rv] for rv in model.basic_RVs], density.terms]),
            graphs.of([starts, model.dim_lengths, {**options, "initvals": None}]),
            graphs.nodes,
            [[v.name for v in group] for group in (*groups, model.value_vars)],
            [type(model.rvs_to_transforms[rv]) for rv in model.free_RVs],
            {name: tuple(dims) for name, dims in model.named_vars_to_dims.items()},
            [dim for dim, labels in model.coords.items() if labels is not None],
            (model.check_bounds, pytensor.config.floatX),
        ]
    except Exception:  # a graph that _Graphs can't see through, or an error that the export reports
        return None


class _Graphs:
    """Describes PyTensor graphs as values that are equal if the graphs are, apart from the values of some data."""

    def __init__(self, data: Collection[Any], inputs: Sequence[Any] = ()) -> None:
        self._data = data
        self._numbers = {v: i for i, v in enumerate(inputs)}
        self.nodes: list[Any] = [v.type for v in inputs]

    def of(self, x: Any) -> Any:
        """Describes a variable, an array, a plain value, or a container of these. nodes gets the variables' graphs."""
        from pytensor.graph.basic import Variable

        if isinstance(x, Variable):
            return "variable", self._number(x)
        if isinstance(x, Mapping):
            return [(self.of(key), self.of(value)) for key, value in x.items()]
        if isinstance(x, (list, tuple)):
            return [self.of(element) for element in x]
        return repr(x) if x is None or isinstance(x, (str, slice)) else reuse.digest(x)

    def _number(self, output: Any) -> int:
        pending = [output]  # a graph may be deeper than Python's stack
        while pending:
            v = pending[-1]
            if v in self._numbers:
                pending.pop()
            elif missing := [x for x in (v.owner.inputs if v.owner else ()) if x not in self._numbers]:
                pending += missing
            else:
                inputs = [self._numbers[x] for x in v.owner.inputs] if v.owner else None
                self.nodes.append((v.type, (self._op(v.owner.op), inputs, v.index) if v.owner else self._leaf(v)))
                self._numbers[v] = len(self.nodes) - 1
        return self._numbers[output]

    def _leaf(self, v: Any) -> Any:
        from pytensor.tensor.random.type import RandomType

        if v in self._data or isinstance(v.type, RandomType):
            return "input", v.name
        if hasattr(v, "get_value"):
            return self.of(v.get_value(borrow=True))
        return self.of(v.data) if hasattr(v, "data") else ("input", v.name)

    def _op(self, op: Any) -> Any:
        """PyTensor merges the results of equal operations, so equality is enough unless they hide a graph or code."""
        if (inner := getattr(op, "core_op", None) or getattr(op, "scalar_op", None)) is not None:
            return op, self._op(inner)
        if hasattr(op, "fgraph"):
            graphs = _Graphs(self._data, op.fgraph.inputs)
            settings = {k: x for k, x in vars(op).items() if isinstance(x, (bool, int, float, str, np.generic))}
            return type(op), getattr(op, "info", None), settings, graphs.of(list(op.fgraph.outputs)), graphs.nodes
        known = type(op).__module__.startswith(("pytensor.", "pymc."))
        known |= any(base.__name__ == "CustomDistRV" for base in type(op).__mro__)  # its logp is in the graph
        if type(op).__name__ in _WRAPPERS or not known:
            raise TypeError(f"{op} is implemented in Python")
        return op
