"""Run-time bounds checks of the indices that indices.py can't evaluate, because they depend on sampled values.

Each array gets a penalty of the same shape: -inf for an element that was computed from an element out of range, and
otherwise 0. A mask drops the penalty with the element. Penalties are added rather than combined by "or", so that the
log density stays a sum over rows. They are computed beside the program, whose values and gradient are unchanged.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any

import jax
import jax.extend
import jax.numpy as jnp
import numpy as np
from jax.interpreters import partial_eval

from drey_export import indices
from drey_export.lowering import Programs

Pair = tuple[Any, Any]
"""An array and its penalty, which is None where it is known to be 0."""

# The functions by which a model looks up elements. JAX's other functions, such as interp, mind their own bounds.
_LOOKUPS = ("getitem", "op", "get", "gather", "dynamic_slice", "dynamic_slice_in_dim", "dynamic_index_in_dim")

_CALLS = (*indices.CALLS, "custom_vjp_call", "custom_vjp_call_jaxpr")

_ELEMENTWISE = """abs acos acosh add add_any and asin asinh atan atan2 atanh bessel_i0e bessel_i1e cbrt ceil clamp
convert_element_type copy cos cosh digamma div eq erf erf_inv erfc exp exp2 expm1 floor ge gt igamma igammac integer_pow
is_finite le lgamma log log1p log2 logistic lt max min mul ne neg not one_minus_square or polygamma pow
regularized_incomplete_beta rem round rsqrt sign sin sinh sqrt square stop_gradient sub tan tanh xor zeta"""

# Primitives that move or add elements, and so do the same to penalties.
_LINEAR = """broadcast_in_dim concatenate cumsum pad reduce_sum reshape rev slice split squeeze stack tile transpose
unstack"""

_REDUCTIONS = ("reduce_max", "reduce_min", "reduce_prod", "reduce_and", "reduce_or", "argmax", "argmin")

# An operand with this value masks the other.
_ABSORBING = {"mul": 0, "and": 0, "or": True}


def install(programs: Programs, *, updates: bool = False) -> None:
    """Makes log densities -inf, and stored floats NaN, where they use an element that is out of range.

    Programs whose indices are all data stay as they are. updates says that x.at[i] counts too, as in PyMC.
    """
    for name in ("log_density", "site_log_density", "constrain"):
        if name not in programs:
            continue
        closed, arguments = programs.applied(name)
        outputs = [i == 0 or name != "log_density" for i in range(len(closed.out_avals))]  # without the gradient
        sampled = [False] * len(closed.consts) + [x is None for x in arguments]
        jaxpr, _, _ = partial_eval.dce_jaxpr_consts(closed.jaxpr, outputs, [True] * len(sampled))
        guards = _Guards(closed.in_avals[0].dtype, updates)
        guards.find(jaxpr, sampled)
        if guards.guarded:
            programs.adjust(name, functools.partial(_penalised, guards, jaxpr, name == "constrain"))


def are_needed(closed: Any) -> bool:
    """Reports whether a closed jaxpr looks up elements at indices that depend on its arguments."""
    guards = _Guards(np.dtype(float), updates=False)
    guards.find(closed.jaxpr, [False] * len(closed.consts) + [True] * len(closed.in_avals))
    return bool(guards.guarded)


def _penalised(guards: _Guards, jaxpr: Any, stored: bool, inputs: Sequence[Any], results: Sequence[Any]) -> list[Any]:
    """Applies the penalties of a jaxpr's results to the first results of a program that has the same inputs."""
    out = list(results)
    for i, (_, penalty) in enumerate(guards.evaluate(jaxpr, [(x, None) for x in inputs])):
        if penalty is not None and jnp.issubdtype(out[i].dtype, jnp.floating):
            out[i] = jnp.where(penalty < 0, jnp.nan, out[i]) if stored else out[i] + penalty.astype(out[i].dtype)
    return out


def _opened(closed: Any) -> tuple[Any, Sequence[Any]]:
    return getattr(closed, "jaxpr", closed), getattr(closed, "consts", ())


def _total(penalties: Sequence[Any]) -> Any:
    present = [p for p in penalties if p is not None]
    return sum(present[1:], present[0]) if present else None


class _Guards:
    """Finds the indexing equations of a jaxpr that need a check, and evaluates it with penalties of a float type."""

    def __init__(self, dtype: Any, updates: bool) -> None:
        self.dtype, self.updates = dtype, updates
        self.guarded: set[int] = set()

    def find(self, jaxpr: Any, sampled: Sequence[bool]) -> list[bool]:
        """Records the equations to check, given which inputs are sampled, and returns which results are."""
        flags = dict(zip([*jaxpr.constvars, *jaxpr.invars], sampled, strict=True))

        def read(variables: Sequence[Any]) -> list[bool]:
            return [not isinstance(v, jax.extend.core.Literal) and flags[v] for v in variables]

        for eqn in jaxpr.eqns:
            operands = read(eqn.invars)
            flags.update(zip(eqn.outvars, self._find_in(eqn, operands), strict=True))
            index = operands[1:] if eqn.primitive.name == "dynamic_slice" else operands[1:2]
            if any(index) and indices.checked_axes(eqn):
                if self.updates if indices.is_update(eqn) else indices.api_function(eqn) in _LOOKUPS:
                    self.guarded.add(id(eqn))
        return read(jaxpr.outvars)

    def _find_in(self, eqn: Any, operands: list[bool]) -> list[bool]:
        """Is find for the jaxprs that an equation calls. Whatever indices.py takes as unknown counts as sampled."""

        def call(closed: Any, sampled: Sequence[bool]) -> list[bool]:
            jaxpr, consts = _opened(closed)
            return self.find(jaxpr, [*[False] * len(consts), *sampled])

        name, inner = eqn.primitive.name, indices.called_jaxprs(eqn)
        if name in _CALLS:
            return call(inner[0], operands)
        if name == "cond":
            for branch in inner:
                call(branch, operands[1:])
        elif name == "while" and any(operands):
            for part in inner:
                call(part, [True] * len(_opened(part)[0].invars))
        elif name == "scan":
            a, b = indices.scan_offsets(eqn)
            flags, carry = list(operands), None
            while carry != flags[a:b]:
                carry = flags[a:b]
                flags[a:b] = [old or new for old, new in zip(carry, call(inner[0], flags), strict=False)]
        return [any(operands)] * len(eqn.outvars)

    def evaluate(self, jaxpr: Any, inputs: Sequence[Pair]) -> list[Pair]:
        """Returns the results of a jaxpr, given its constants and arguments."""
        pairs = dict(zip([*jaxpr.constvars, *jaxpr.invars], inputs, strict=True))

        def read(variables: Sequence[Any]) -> list[Pair]:
            return [(v.val, None) if isinstance(v, jax.extend.core.Literal) else pairs[v] for v in variables]

        for eqn in jaxpr.eqns:
            pairs.update(zip(eqn.outvars, self._equation(eqn, read(eqn.invars)), strict=True))
        return read(jaxpr.outvars)

    def _call(self, closed: Any, arguments: Sequence[Pair]) -> list[Pair]:
        jaxpr, consts = _opened(closed)
        return self.evaluate(jaxpr, [*((c, None) for c in consts), *arguments])

    def _filled(self, pairs: Sequence[Pair]) -> list[Pair]:
        return [(x, jnp.zeros(np.shape(x), self.dtype) if p is None else p) for x, p in pairs]

    def _equation(self, eqn: Any, operands: Sequence[Pair]) -> list[Pair]:
        name, inner = eqn.primitive.name, indices.called_jaxprs(eqn)
        if name in _CALLS:
            return self._call(inner[0], operands)
        within = [eqn, *(e for jaxpr in inner for e in indices.equations(jaxpr))]
        affected = any(p is not None for _, p in operands) or any(id(e) in self.guarded for e in within)
        if affected and (control_flow := {"scan": self._scan, "cond": self._cond, "while": self._while}.get(name)):
            return control_flow(eqn, operands)
        results = _bind(eqn, [x for x, _ in operands])
        if not affected:
            return [(x, None) for x in results]
        penalties = self._penalties(eqn, operands)
        return [(x, jnp.broadcast_to(p, np.shape(x))) for x, p in zip(results, penalties, strict=True)]

    def _penalties(self, eqn: Any, operands: Sequence[Pair]) -> list[Any]:
        """Returns the penalties of an equation's results, up to broadcasting."""
        name, penalties = eqn.primitive.name, [p for _, p in self._filled(operands)]
        if name in _ABSORBING and (name != "or" or eqn.outvars[0].aval.dtype == bool):
            left, right = operands
            return [_total([_unless_masked(left[1], right, name), _unless_masked(right[1], left, name)])]
        if name in _ELEMENTWISE.split():
            return [_total([p for _, p in operands])]
        if name in _LINEAR.split():
            return _bind(eqn, penalties)
        if name in _REDUCTIONS:
            return [penalties[0].sum(eqn.params["axes"])]
        if name == "select_n":
            return [_total([jax.lax.select_n(operands[0][0], *penalties[1:]), operands[0][1]])]
        if name == "dot_general":
            return [_of_product(penalties, eqn.params["dimension_numbers"])]
        if name in ("gather", "dynamic_slice"):
            return [self._of_lookup(eqn, operands)]
        if name in ("dynamic_update_slice", "scatter", "scatter-add"):
            return [self._of_update(eqn, operands)]
        # Any element of the results may depend on any of the operands.
        everything = [p for _, p in operands if p is not None] + self._bounds(eqn, operands)
        return [_total([p.sum() for p in everything]) if everything else self.dtype.type(0)] * len(eqn.outvars)

    def _bounds(self, eqn: Any, operands: Sequence[Pair]) -> list[Any]:
        """Returns a penalty for the indices along each axis that an equation is checked on."""
        checked = indices.single_indices(eqn, [x for x, _ in operands]) if id(eqn) in self.guarded else []
        return [jnp.where((i >= 0) & (i < size), 0, -jnp.inf).astype(self.dtype) for i, size in checked]

    def _of_lookup(self, eqn: Any, operands: Sequence[Pair]) -> Any:
        (_, table), *index = operands
        is_gather = eqn.primitive.name == "gather"
        inherited = [p.sum(-1) if is_gather else p for _, p in index if p is not None]
        own = _total(self._bounds(eqn, operands) + inherited)
        if own is not None and is_gather:
            own = jnp.expand_dims(own, eqn.params["dimension_numbers"].offset_dims)
        if table is None:
            return own
        params = eqn.params | ({"fill_value": 0} if is_gather else {})
        return _total([own, eqn.primitive.bind(table, *(x for x, _ in index), **params)])

    def _of_update(self, eqn: Any, operands: Sequence[Pair]) -> Any:
        """A bad index spoils the whole result, because any element could have been meant."""
        name, penalties = eqn.primitive.name, [p for _, p in self._filled(operands)]
        if name == "dynamic_update_slice":
            index = operands[2:]
            moved = eqn.primitive.bind(*penalties[:2], *(x for x, _ in index), **eqn.params)
        else:
            index, scatter = operands[1:2], jax.lax.scatter if name == "scatter" else jax.lax.scatter_add
            numbers, mode = eqn.params["dimension_numbers"], eqn.params["mode"]
            moved = scatter(penalties[0], index[0][0], penalties[2], numbers, mode=mode)
        of_index = self._bounds(eqn, operands) + [p for _, p in index if p is not None]
        return _total([moved, *(p.sum() for p in of_index)])

    def _cond(self, eqn: Any, operands: Sequence[Pair]) -> list[Pair]:
        (which, penalty), *arguments = operands
        branches = [lambda b=b: self._filled(self._call(b, arguments)) for b in eqn.params["branches"]]
        return [(x, _total([p, penalty])) for x, p in jax.lax.switch(which, branches)]

    def _scan(self, eqn: Any, operands: Sequence[Pair]) -> list[Pair]:
        a, b = indices.scan_offsets(eqn)

        def step(carry: list[Pair], row: list[Pair]) -> tuple[list[Pair], list[Pair]]:
            results = self._call(eqn.params["jaxpr"], [*operands[:a], *carry, *row])
            return self._filled(results[: b - a]), results[b - a :]

        start, rows = self._filled(operands[a:b]), list(operands[b:])
        carry, stacked = jax.lax.scan(step, start, rows, length=eqn.params["length"], reverse=eqn.params["reverse"])
        return [*carry, *stacked]

    def _while(self, eqn: Any, operands: Sequence[Pair]) -> list[Pair]:
        """Under vmap the condition is an array, over the leading axes of the carry."""
        a = eqn.params["cond_nconsts"]
        b = a + eqn.params["body_nconsts"]

        def per_element(x: Any, like: Any) -> Any:
            return jnp.reshape(x, np.shape(x) + (1,) * (np.ndim(like) - np.ndim(x)))

        def tested(carry: list[Pair]) -> tuple[Any, list[Pair]]:
            ((go, penalty),) = self._filled(self._call(eqn.params["cond_jaxpr"], [*operands[:a], *carry]))
            return go, [(x, p + per_element(penalty, p)) for x, p in carry]

        def step(state: tuple[Any, list[Pair]]) -> tuple[Any, list[Pair]]:
            go, before = state
            after = self._filled(self._call(eqn.params["body_jaxpr"], [*operands[a:b], *before]))
            if np.ndim(go):
                after = jax.tree.map(lambda new, old: jnp.where(per_element(go, new), new, old), after, before)
            return tested(after)

        return jax.lax.while_loop(lambda state: jnp.any(state[0]), step, tested(self._filled(operands[b:])))[1]


def _bind(eqn: Any, operands: Sequence[Any]) -> list[Any]:
    results = eqn.primitive.bind(*operands, **eqn.params)
    return list(results) if eqn.primitive.multiple_results else [results]


def _unless_masked(penalty: Any, other: Pair, name: str) -> Any:
    """Returns an operand's penalty, without the elements where the other operand alone determines the result."""
    if penalty is None:
        return None
    return jnp.where(other[0] == _ABSORBING[name], 0 if other[1] is None else other[1], penalty)


def _of_product(penalties: Sequence[Any], dimension_numbers: Any) -> Any:
    """Returns the penalty of a dot_general, whose axes are the batch's, the left operand's and the right one's."""
    contracted, batch = dimension_numbers
    parts = []
    for p, summed, leading in zip(penalties, contracted, batch, strict=True):
        free = [i for i in range(p.ndim) if i not in (*summed, *leading)]
        parts.append(p.transpose([*leading, *free, *summed]).sum(tuple(range(p.ndim - len(summed), p.ndim))))
    left, right = parts
    n = len(batch[0])
    return left.reshape(left.shape + (1,) * (right.ndim - n)) + jnp.expand_dims(right, tuple(range(n, left.ndim)))
