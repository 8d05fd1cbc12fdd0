"""Bounds checks of indices. JAX clamps an index that is out of range, or drops the update, where NumPy raises.

The checks run once, before a model is sampled or predicts. They partially evaluate its jaxpr: whatever constants and
data determine is computed, and whatever depends on parameters is unknown (None).
"""

from __future__ import annotations

import itertools
import os
import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import jax
import jax.extend
import jax.numpy as jnp
import numpy as np

from drey_export.errors import ExportError
from drey_export.lowering import Programs, needed_by, user_line

_SCATTERS = ("scatter", "scatter-add", "scatter-sub", "scatter-mul", "scatter-min", "scatter-max")
_INDEXING = ("gather", "dynamic_slice", *_SCATTERS)

# Primitives that call their only jaxpr with their own operands. Their names differ between versions of JAX.
CALLS = ("jit", "pjit", "closed_call", "core_call", "eval_jaxpr", "checkpoint", "remat", "remat2", "custom_jvp_call")

# The functions of x.at[i] and jax.ops. Others, such as jnp.nonzero and jnp.repeat, rely on dropped updates.
_UPDATES = ("set", "add", "subtract", "multiply", "min", "max")

# The functions behind x[i], of arrays and of tracers. Under vmap their gather may have the mode "clip".
_SUBSCRIPTS = ("getitem", "op")

_JAX = os.path.dirname(jax.__file__) + os.sep


@dataclass(frozen=True)
class BadIndex:
    """An index that is out of range for an axis."""

    index: int
    size: int
    element: str
    """The element of the data that has this value, as in group[60], or ''."""
    line: str
    """FILE:LINE of the indexing, or ''."""
    is_update: bool = False

    def __str__(self) -> str:
        what = f"{self.element} = {self.index}" if self.element else str(self.index)
        where = f" ({self.line})" if self.line else ""
        return f"the index {what} is out of range for an axis of size {self.size}{where}"

    def error(self) -> ExportError:
        """Returns the error that refuses the model."""
        hint = "indices count from 0, so subtract 1 if the data count from 1; otherwise " * (self.index == self.size)
        return ExportError(f"{self}: {hint}correct the index or the array's size, or clip an index that is masked")


def notes(found: Sequence[BadIndex]) -> list[str]:
    """Raises ExportError for the first look-up, and returns what a run says about updates.

    x.at[i].add(y) and segment_sum are documented to drop these, and mode="drop" can't be told from the default.
    """
    for bad in found:
        if not bad.is_update:
            raise bad.error()
    said = [f"{bad}: JAX drops this update. If that is not intended, correct the index" for bad in found]
    return list(dict.fromkeys(said))


def of_programs(programs: Programs) -> list[BadIndex]:
    """Returns the bad indices of a model's log density and deterministic values."""
    named = {name: x for name, x in programs.data.items() if not re.fullmatch(r"constant_\d+", name)}
    applied = [programs.applied(name) for name in ("log_density", "constrain")]
    return [bad for closed, arguments in applied for bad in out_of_range(closed, arguments, named)]


def of_function(function: Callable[[Any], Any], unknown: Any, named: Mapping[str, Any]) -> list[BadIndex]:
    """Returns the bad indices of a function that closes over its data; unknown has the type of its argument."""
    return out_of_range(jax.make_jaxpr(function)(unknown), [None] * len(jax.tree.leaves(unknown)), named)


def out_of_range(closed: Any, arguments: Sequence[Any], named: Mapping[str, Any]) -> list[BadIndex]:
    """Returns the first bad index of each operation of a closed jaxpr that has one.

    arguments are arrays, or None where they are unknown. named has the data by name, for messages.
    """
    if not _has_indexing(closed.jaxpr):
        return []
    known = [x for x in [*closed.consts, *arguments] if x is not None]
    program, sites = trace_extremes(closed, arguments)
    if not sites:
        return []
    found = []
    for i, (low, high) in enumerate(map(np.asarray, jax.jit(jax.extend.core.jaxpr_as_fun(program))(*known))):
        eqn, size = sites[i]
        if (index := offending(low, high, size)) is not None:
            _, used = needed_by(program.jaxpr, i)
            sources = list(itertools.compress(known, used))
            columns = {name: x for name, x in named.items() if any(np.array_equal(x, y) for y in sources)}
            found.append(BadIndex(index, size, element_with(index, columns), user_line(eqn), is_update(eqn)))
    return found


def trace_extremes(closed: Any, arguments: Sequence[Any]) -> tuple[Any, list[tuple[Any, int]]]:
    """Traces a function from the constants and known arguments of a closed jaxpr to the ranges of its known indices.

    Also returns the equation and the size of the axis for each range.
    """
    inputs = [*closed.consts, *arguments]
    sites: list[tuple[Any, int]] = []

    def extremes(*known: Any) -> list[Any]:
        values = iter(known)
        _, checks = _evaluate(closed.jaxpr, [None if x is None else next(values) for x in inputs])
        sites.extend((eqn, size) for eqn, size, _ in checks)
        return [extreme for _, _, extreme in checks]

    return jax.make_jaxpr(extremes)(*[x for x in inputs if x is not None]), sites


def offending(low: int, high: int, size: int) -> int | None:
    """Returns an end of a range of indices that is outside an axis, as the model wrote it, or None."""
    if high >= size:
        return int(high)
    return int(low - size) if low < 0 else None  # JAX has added the size to a negative index


def is_update(eqn: Any) -> bool:
    """Reports whether an indexing equation writes rather than reads."""
    return eqn.primitive.name in _SCATTERS


def equations(jaxpr: Any) -> Iterator[Any]:
    """Yields the equations of a jaxpr and of those that it calls."""
    for eqn in jaxpr.eqns:
        yield eqn
        for inner in called_jaxprs(eqn):
            yield from equations(inner)


def element_with(index: int, columns: Mapping[str, Any]) -> str:
    """Names the first element of some data that has the value of an index, or returns ''."""
    for name, column in columns.items():
        for at in np.argwhere(np.asarray(column) == index)[:1]:
            return name + "".join(f"[{i}]" for i in at)
    return ""


Check = tuple[Any, int, Any]
"""An equation, the size of an axis that it indexes, and an array of the smallest and the largest index there."""


def called_jaxprs(eqn: Any) -> list[Any]:
    """Returns the jaxprs that an equation calls."""
    values = jax.tree.leaves(list(eqn.params.values()), is_leaf=lambda x: hasattr(x, "eqns"))
    return [x for x in values if hasattr(x, "eqns")]


def _has_indexing(jaxpr: Any) -> bool:
    return any(eqn.primitive.name in _INDEXING for eqn in equations(jaxpr))


def _call(closed: Any, arguments: Sequence[Any]) -> tuple[list[Any], list[Check]]:
    return _evaluate(getattr(closed, "jaxpr", closed), [*getattr(closed, "consts", ()), *arguments])


def _evaluate(jaxpr: Any, inputs: Sequence[Any]) -> tuple[list[Any], list[Check]]:
    """Returns the results of a jaxpr, given its constants and arguments, and the checks of its known indices."""
    values = dict(zip([*jaxpr.constvars, *jaxpr.invars], inputs, strict=True))

    def read(v: Any) -> Any:
        return v.val if isinstance(v, jax.extend.core.Literal) else values.get(v)

    checks: list[Check] = []
    for eqn in jaxpr.eqns:
        results, more = _equation(eqn, [read(v) for v in eqn.invars])
        values.update(zip(eqn.outvars, results, strict=False))
        checks += more
    return [read(v) for v in jaxpr.outvars], checks


def _equation(eqn: Any, operands: Sequence[Any]) -> tuple[list[Any], list[Check]]:
    """Is _evaluate for one equation. Results that are left out are unknown."""
    name, inner = eqn.primitive.name, called_jaxprs(eqn)
    if control_flow := {"scan": _scan, "cond": _cond, "while": _while}.get(name):
        return _bind(eqn, operands), control_flow(eqn, operands)
    if name in CALLS:
        return _call(inner[0], operands)
    checks = [
        (eqn, size, jnp.array([jnp.min(index), jnp.max(index)]).astype(int))
        for index, size in single_indices(eqn, operands)
        if index is not None and np.size(index) > 0
    ]
    return [] if inner and name not in _SCATTERS else _bind(eqn, operands), checks


def _bind(eqn: Any, operands: Sequence[Any]) -> list[Any]:
    """Returns the results of an equation, or none if an operand is unknown."""
    if any(x is None for x in operands) or eqn.effects:
        return []
    results = eqn.primitive.bind(*operands, **eqn.params)
    return list(results) if eqn.primitive.multiple_results else [results]


def single_indices(eqn: Any, operands: Sequence[Any]) -> list[tuple[Any, int]]:
    """Returns the indices of single elements that an equation takes, each with the size of its axis."""
    axes = checked_axes(eqn)
    if eqn.primitive.name == "dynamic_slice":
        return [(operands[1 + i], size) for i, size in axes]
    return [(jnp.asarray(operands[1])[..., i], size) for i, size in axes if operands[1] is not None]


def checked_axes(eqn: Any) -> list[tuple[int, int]]:
    """Returns the positions of an equation's indices of single elements, each with the size of its axis.

    Longer windows are documented to shift into the array, and mode="clip" or "fill" is the model's own choice.
    """
    name = eqn.primitive.name
    if name not in _INDEXING or _is_of_solver(eqn):
        return []
    shape, called = eqn.invars[0].aval.shape, api_function(eqn)
    single = [axis for axis, n in enumerate(eqn.params.get("slice_sizes", ())) if n == 1]
    if name == "dynamic_slice":  # which has lost the mode of x.at[i].get
        return [(axis, shape[axis]) for axis in single if called != "get"]
    mode, numbers = eqn.params["mode"].name, eqn.params["dimension_numbers"]
    if name == "gather" and (mode == "PROMISE_IN_BOUNDS" or called in _SUBSCRIPTS):
        axes = numbers.start_index_map
    elif name in _SCATTERS and mode == "FILL_OR_DROP" and (called in _UPDATES or called.startswith("segment_")):
        axes, single = numbers.scatter_dims_to_operand_dims, numbers.inserted_window_dims
    else:
        return []
    return [(i, shape[axis]) for i, axis in enumerate(axes) if axis in single]


def _is_of_solver(eqn: Any) -> bool:
    """Reports whether Diffrax or Equinox made an equation. Their loops index past their buffers and mask the result."""
    files = (frame.file_name for frame in getattr(eqn.source_info.traceback, "frames", []))
    caller = next((file for file in files if not file.startswith(_JAX)), "")
    roots = (getattr(sys.modules.get(name), "__path__", ()) for name in ("diffrax", "equinox"))
    return any(caller.startswith(root + os.sep) for paths in roots for root in paths)


def api_function(eqn: Any) -> str:
    """Returns the name, without underscores around it, of the function of JAX whose call made an equation."""
    frames = getattr(eqn.source_info.traceback, "frames", [])
    inside = list(itertools.takewhile(lambda frame: frame.file_name.startswith(_JAX), frames))
    return str(inside[-1].function_name).rpartition(".")[2].strip("_") if inside else ""


def _cond(eqn: Any, operands: Sequence[Any]) -> list[Check]:
    """Checks the branch that the data choose, or all branches if parameters choose."""
    which, *arguments = operands
    checks = []
    for i, branch in enumerate(eqn.params["branches"]):
        taken = True if which is None else which == i
        checks += [(e, size, jnp.where(taken, extreme, 0)) for e, size, extreme in _call(branch, arguments)[1]]
    return checks


def _while(eqn: Any, operands: Sequence[Any]) -> list[Check]:
    """Runs a while loop, if all its operands are known."""
    test, body = eqn.params["cond_jaxpr"], eqn.params["body_jaxpr"]
    if any(x is None for x in operands) or eqn.effects or not (_has_indexing(test) or _has_indexing(body)):
        return []
    a, b = itertools.accumulate([eqn.params["cond_nconsts"], eqn.params["body_nconsts"]])
    test_consts, body_consts, first = operands[:a], operands[a:b], list(operands[b:])
    run = jax.extend.core.jaxpr_as_fun

    def step(state: tuple[list[Any], list[Any]]) -> tuple[list[Any], list[Any]]:
        carry, ranges = state
        after = run(body)(*body_consts, *carry)
        found = _call(test, [*test_consts, *after])[1] + _call(body, [*body_consts, *carry])[1]
        both = [jnp.concatenate([old, new]) for old, (_, _, new) in zip(ranges, found, strict=True)]
        return list(after), [jnp.array([x.min(), x.max()]) for x in both]

    checks = _call(test, [*test_consts, *first])[1]
    checks += [(e, size, 0 * x) for e, size, x in _call(body, [*body_consts, *first])[1]]  # the body may never run
    start = first, [x for _, _, x in checks]
    _, ranges = jax.lax.while_loop(lambda state: jnp.any(run(test)(*test_consts, *state[0])[0]), step, start)
    return [(e, size, x) for (e, size, _), x in zip(checks, ranges, strict=True)]


def scan_offsets(eqn: Any) -> tuple[int, int]:
    """Returns where the carry begins and ends among the operands of a scan."""
    if "num_consts" in eqn.params:
        return eqn.params["num_consts"], eqn.params["num_consts"] + eqn.params["num_carry"]
    a, b, _ = itertools.accumulate(len(list(part)) for part in eqn.params["ft_in"].unpack())
    return a, b


def _scan(eqn: Any, operands: Sequence[Any]) -> list[Check]:
    """Runs the known part of a loop: its counter, for example, and the data that it iterates over."""
    body, length = eqn.params["jaxpr"], eqn.params["length"]
    if length == 0 or not _has_indexing(body):
        return []
    a, b = scan_offsets(eqn)
    consts, carry, xs = operands[:a], list(operands[a:b]), list(operands[b:])
    sites: list[tuple[Any, int]] = []
    known: list[bool] = []

    def step(before: list[Any], x: list[Any]) -> tuple[list[Any], list[Any]]:
        results, checks = _call(body, [*consts, *before, *x])
        sites[:] = [(e, size) for e, size, _ in checks]
        known[:] = [old is not None and new is not None for old, new in zip(before, results, strict=False)]
        after = [old if old is None or new is None else new for old, new in zip(before, results, strict=False)]
        return after, [extreme for _, _, extreme in checks]

    _, extremes = jax.lax.scan(step, carry, xs, length=length, reverse=eqn.params["reverse"])
    if known != [x is not None for x in carry]:  # more of the carry depends on parameters after the first step
        return _scan(eqn, [*consts, *(x if ok else None for x, ok in zip(carry, known, strict=True)), *xs])
    return [(*site, jnp.array([x[:, 0].min(), x[:, 1].max()])) for site, x in zip(sites, extremes, strict=True)]
