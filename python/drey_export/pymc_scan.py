"""Converts scans that PyTensor can't convert to JAX: scans with `until`, and scans over sliding windows.

A first pass over the steps computes what the data determine, including the bounds of slices. If each slice keeps its
length, the scan is a loop with dynamic slices; otherwise it is unrolled. If `until` depends on parameters, the loop
runs for all n_steps and skips those after the end, because reverse-mode differentiation needs a fixed number of steps.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from pytensor.compile.builders import OpFromGraph
from pytensor.graph.basic import Apply
from pytensor.graph.fg import FunctionGraph
from pytensor.graph.op import Op
from pytensor.graph.replace import clone_replace
from pytensor.graph.traversal import ancestors
from pytensor.link.jax.dispatch import jax_funcify
from pytensor.scan.op import Scan
from pytensor.tensor.basic import Alloc, AllocEmpty, ARange
from pytensor.tensor.shape import Shape, Shape_i
from pytensor.tensor.subtensor import IncSubtensor, Subtensor, indices_from_subtensor

from drey_export import pymc_known, pymc_rewrites
from drey_export.pymc_known import dtype_in_jax, for_jax, is_known
from drey_export.pymc_padded import Limit, Padded

# The time of the export and the size of the program grow with each unrolled step.
MAX_UNROLLED = 500


class Ragged(Exception):
    """An array in the body of a scan is not known to have the same shape in all steps."""


class _NotUnrolled(Limit):
    message = (
        f"the slices in a scan{{place}} change their length from step to step, which is supported for at most "
        f"{MAX_UNROLLED} steps, and without an until that depends on a sampled value. Keep the whole array and mask "
        "it, as in pt.switch(pt.arange(n) < t, x, 0) for x[:t]"
    )


class Loop(Op):
    """A Scan that PyTensor's rewrites leave alone. It takes initial values where a Scan takes buffers."""

    def __init__(self, scan: Any) -> None:
        self.scan = scan
        inner = _inner_graph(scan)
        self.fgraph = pymc_rewrites.rewritten(inner.inputs, with_loops(inner.outputs))

    def perform(self, *_: Any) -> None:
        raise NotImplementedError("a Loop runs only in JAX")

    def do_constant_folding(self, *_: Any) -> bool:
        return False


def with_loops(outputs: Sequence[Any]) -> list[Any]:
    """Returns the outputs with a Loop in place of each Scan that needs one."""
    if not any(_needs_loop(v.owner) for v in ancestors(outputs) if v.owner):
        return list(outputs)
    graph = FunctionGraph(outputs=list(outputs), clone=True, copy_inputs=False, copy_orphans=False)
    for node in filter(_needs_loop, graph.toposort()):
        graph.replace_all(list(zip(node.outputs, _replacements(node), strict=True)), import_missing=True)
    return list(graph.outputs)


def _replacements(node: Any) -> list[Any]:
    inputs = list(node.inputs)
    if isinstance(node.op, OpFromGraph):  # such as a CustomDist that is drawn from
        inner = _inner_graph(node.op)
        return clone_replace(with_loops(inner.outputs), dict(zip(inner.inputs, inputs, strict=True)))
    for i, taps in enumerate(node.op.info.tap_array, 1 + node.op.info.n_seqs):
        inputs[i] = _initial(inputs[i], -min(taps))
    return Apply(Loop(node.op), inputs, [v.clone() for v in node.outputs]).outputs


def _inner_graph(op: Any) -> Any:
    return op.fgraph.unfreeze() if hasattr(op.fgraph, "unfreeze") else op.fgraph  # immutable since PyTensor 3


def _initial(buffer: Any, n: int) -> Any:
    """Returns the first n rows of a Scan's buffer, as a constant if the model gave one."""
    node = buffer.owner
    if node and isinstance(node.op, IncSubtensor) and isinstance(getattr(node.inputs[0].owner, "op", 0), AllocEmpty):
        if node.inputs[1].ndim == buffer.ndim:
            return node.inputs[1][:n].astype(buffer.dtype)
    return buffer[:n]


def _needs_loop(node: Any) -> bool:
    if isinstance(node.op, OpFromGraph):
        return any(map(_needs_loop, node.op.fgraph.toposort()))
    if not isinstance(node.op, Scan) or node.op.info.n_mit_mot:  # only the gradient of a scan has such outputs
        return False
    varying = set(node.op.fgraph.inputs)
    for inner in node.op.fgraph.toposort():
        if _needs_loop(inner) or not varying.isdisjoint(_bounds(inner)):
            return True
        if not isinstance(inner.op, (Shape, Shape_i)) and not varying.isdisjoint(inner.inputs):
            varying.update(inner.outputs)
    return bool(node.op.info.as_while)


def _bounds(node: Any) -> list[Any]:
    """Returns the operands of a node that its shape depends on, such as the start, stop and step of a slice."""
    if isinstance(node.op, (ARange, AllocEmpty, Alloc)):
        return list(node.inputs[isinstance(node.op, Alloc) :])
    if isinstance(node.op, (Scan, Loop)):
        return [node.inputs[0]]
    if not isinstance(node.op, (Subtensor, IncSubtensor)):
        return []
    slices = [s for s in _index(node, node.inputs) if isinstance(s, slice)]
    return [x for s in slices for x in (s.start, s.stop, s.step) if x is not None]


def _index(node: Any, operands: Sequence[Any]) -> list[Any]:
    return list(indices_from_subtensor(operands[1 + isinstance(node.op, IncSubtensor) :], node.op.idx_list))


@jax_funcify.register(Loop)
def _convert(op: Loop, node: Any, **_: Any) -> Any:
    body = jax_funcify(op.fgraph)

    def loop(*inputs: Any) -> Any:
        results = _Run(op.scan.info, node, body, inputs).results()
        return results if len(results) > 1 else results[0]

    return loop


class _Run:
    """A Loop with its operands.

    The state is a list of the latest values of each recurrent output, oldest first, and then of each variable that
    is updated without being traced, such as a random generator.
    """

    def __init__(self, info: Any, node: Any, body: Any, inputs: Sequence[Any]) -> None:
        self.body, self.until, self.n = body, info.as_while, int(inputs[0])
        self.until_is_sampled = self.until
        self.recurrent = len(info.tap_array)
        self.traced = node.outputs[: self.recurrent + info.n_nit_sot]
        self.taps = [*info.tap_array, *[(-1,)] * (len(node.outputs) - len(self.traced))]
        at = 1 + info.n_seqs
        self.sequences = [np.asarray(x) if is_known(x) else x for x in inputs[1:at]]
        self.initial = inputs[at : at + self.recurrent]
        self.start = [list(np.asarray(x) if is_known(x) else x) for x in self.initial]
        self.start += [[x] for x in inputs[at + self.recurrent : at + len(self.taps)]]
        self.fixed = inputs[at + len(self.taps) + info.n_nit_sot :]

    def results(self) -> list[Any]:
        known = self._known_steps()
        try:
            if self.n == 0:
                raise Ragged
            state, rows, length = self._looped(known)
        except Ragged:
            state, rows, length = *self._unrolled(), None
        for i, first in enumerate(self.initial):
            rows[i] = jnp.concatenate([first, rows[i].reshape(self.n, *first.shape[1:])])
        if length is not None:
            rows = [Padded(x, length + len(x) - self.n) for x in rows]
        return [*rows, *(values[-1] for values in state[self.recurrent :])]

    def _arguments(self, row: Sequence[Any], state: Sequence[Any]) -> list[Any]:
        lagged = [values[tap] for values, taps in zip(state, self.taps, strict=True) for tap in taps]
        return [*row, *lagged, *self.fixed]

    def _advanced(self, state: Sequence[Any], outputs: Sequence[Any]) -> list[Any]:
        new = [*outputs[: self.recurrent], *outputs[len(self.traced) : len(outputs) - self.until]]
        return [[*values[1:], x] for values, x in zip(state, new, strict=True)]

    def _known_steps(self) -> dict[Any, list[Any]]:
        """Returns the values in each step of the variables that the data determine. Shortens n if they decide until."""
        slides = any(_bounds(node) for node in self.body.nodes)
        steps, state = [], self.start
        unknown_rows = [jax.ShapeDtypeStruct(x.shape[1:], x.dtype) for x in self.sequences]
        for i in range(self.n):
            row = [x[i] if is_known(x) else other for x, other in zip(self.sequences, unknown_rows, strict=True)]
            values = self.body.constants | dict(zip(self.body.inputs, self._arguments(row, state), strict=True))
            for node in self.body.nodes:
                with self.body.located(node):
                    found = pymc_known.results(node, [values.get(x) for x in node.inputs])
                values.update(zip(node.outputs, found or (), strict=False))
            outputs = [values.get(x) for x in self.body.outputs]
            if self.until and not slides and not is_known(outputs[-1]):
                return {}
            steps.append(values)
            state = [
                [*new[:-1], _without_value(old[-1]) if new[-1] is None else new[-1]]
                for old, new in zip(state, self._advanced(state, outputs), strict=True)
            ]
            if self.until and is_known(outputs[-1]) and outputs[-1]:
                self.n = i + 1
                break
        variables = [x for x in steps[0] if x not in self.body.constants] if steps else []
        known = {x: [s[x] for s in steps] for x in variables if all(is_known(s.get(x)) for s in steps)}
        self.until_is_sampled = self.until and self.body.outputs[-1] not in {*known, *self.body.constants}
        return known

    def _looped(self, known: dict[Any, list[Any]]) -> tuple[list[Any], list[Any], Any]:
        """Returns the last state, the stacked outputs, and the number of steps if that depends on parameters."""

        def step(state: list[Any], at: tuple[Any, list[Any]]) -> tuple[list[Any], list[Any], Any]:
            arguments = self._arguments(at[1], state)
            outputs = self.body.evaluate_graph(arguments, functools.partial(_in_step, known, at[0]))
            outputs = [_typed(x, v) for x, v in zip(outputs, self.body.outputs, strict=True)]
            return self._advanced(state, outputs), outputs[: len(self.traced)], outputs[-1]

        steps = jnp.arange(self.n), [jnp.asarray(x)[: self.n] for x in self.sequences]
        start = jax.tree.map(jnp.asarray, self.start)
        if not self.until_is_sampled:
            state, rows = jax.lax.scan(lambda state, at: step(state, at)[:2], start, steps)
            return state, rows, None

        def unless_ended(before: tuple[Any, ...], at: tuple[Any, list[Any]]) -> tuple[Any, Any]:
            after = jax.lax.cond(before[2].astype(bool), lambda: before, lambda: step(before[0], at))
            return after, (after[1], ~before[2].astype(bool))

        shapes = jax.eval_shape(step, start, jax.tree.map(lambda x: x[0], steps))
        zeros = jax.tree.map(lambda x: jnp.zeros(x.shape, x.dtype), shapes[1:])
        (state, _, _), (rows, taken) = jax.lax.scan(unless_ended, (start, *zeros), steps)
        return state, rows, taken.sum()

    def _unrolled(self) -> tuple[list[Any], list[Any]]:
        """Returns the last state and the stacked outputs."""
        state, steps = self.start, []
        for i in range(self.n):
            arguments = self._arguments([x[i] for x in self.sequences], state)
            outputs = self.body(*map(for_jax, arguments))  # first, because it refuses bounds that are sampled
            if self.n > MAX_UNROLLED or self.until and not is_known(outputs[-1]):
                raise _NotUnrolled
            state = self._advanced(state, outputs)
            steps.append([_typed(x, v) for x, v in zip(outputs, self.traced, strict=False)])
        if not steps:
            return state, [_typed(np.zeros((0,) * v.ndim), v) for v in self.traced]
        return state, [jnp.stack(rows) for rows in zip(*steps, strict=True)]


def _without_value(x: Any) -> Any:
    return jax.ShapeDtypeStruct(np.shape(x), np.asarray(x).dtype) if is_known(x) else x


def _typed(x: Any, variable: Any) -> Any:
    """Gives a value the dtype of its variable, as the carry of a loop needs. A random generator has none."""
    return jnp.asarray(x, dtype_in_jax(variable.dtype)) if hasattr(variable, "dtype") else x


def _in_step(known: dict[Any, list[Any]], step: Any, node: Any, operands: Sequence[Any]) -> list[Any] | None:
    """Returns the results of a node in a traced step if they are known or a moving slice, and otherwise None."""
    if all(x in known for x in node.outputs):
        return [_looked_up(known[x], step) for x in node.outputs]
    moving = {x for x, value in zip(node.inputs, operands, strict=True) if not is_known(value)} & set(_bounds(node))
    if not moving:
        return None
    if not moving <= known.keys() or not isinstance(node.op, (Subtensor, IncSubtensor)):
        raise Ragged
    x = jnp.asarray(operands[0])
    index, starts, sizes = _index(node, operands), [0] * x.ndim, list(x.shape)
    for axis, symbolic in enumerate(_index(node, node.inputs)):
        if isinstance(symbolic, slice) and moving & {symbolic.start, symbolic.stop, symbolic.step}:
            n = len(known[next(iter(moving))])
            bounds = [
                known.get(getattr(symbolic, part), [getattr(index[axis], part)] * n)
                for part in ("start", "stop", "step")
            ]
            ranges = [range(x.shape[axis])[slice(*each)] for each in zip(*bounds, strict=True)]
            if len({(len(r), r.step) for r in ranges}) > 1 or not ranges[0]:
                raise Ragged
            starts[axis] = _looked_up([np.int64(min(r[0], r[-1])) for r in ranges], step)
            sizes[axis], index[axis] = abs(ranges[0][-1] - ranges[0][0]) + 1, slice(None, None, ranges[0].step)
    window = jax.lax.dynamic_slice(x, starts, sizes)
    if isinstance(node.op, Subtensor):
        return [window[tuple(index)]]
    part = window.at[tuple(index)]
    window = part.set(operands[1]) if node.op.set_instead_of_inc else part.add(operands[1])
    return [jax.lax.dynamic_update_slice(x, window, starts)]


def _looked_up(values: Sequence[Any], step: Any) -> Any:
    """Returns the value of a known variable in a traced step: a constant if it is the same in all."""
    if all(x is values[0] or np.array_equal(x, values[0]) for x in values):
        return for_jax(values[0])
    if len({np.shape(x) for x in values}) > 1:
        raise Ragged
    return jnp.asarray(np.stack(values))[step]
