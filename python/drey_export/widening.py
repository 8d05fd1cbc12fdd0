"""Converts a program that was traced in single precision to double precision.

A model is traced with its author's dtypes, because with JAX's x64 mode on it would be another model: jax.random gives
other numbers for the same key, and loops refuse to carry float32. The jaxpr is retyped afterwards. Operations keep
their source information. An operation stays in float32 if widening would change its result beyond rounding:

- random number generators, and whatever reads or makes the bits of a float;
- comparisons and rounding of values that no parameter enters, such as x <= 0.3 or floor(10 * x). An exception is
  arithmetic on the model's NumPy arguments, which NumPy does in 64 bits when NumPyro runs the model.

The limits of float32 that clip a sampled value become those of float64: see drey_export.limits. Special
functions with an algorithm for each dtype get that of float64: see drey_export.retraced.
"""

from __future__ import annotations

import copy
import enum
import functools
import operator
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any

import jax
import numpy as np
from jax.extend.core import ClosedJaxpr, Literal, jaxpr_as_fun

from drey_export import indices, retraced, solver_tolerances
from drey_export.originals import Originals

_WIDER = {np.dtype("float32"): np.dtype("float64"), np.dtype("complex64"): np.dtype("complex128")}

_BITWISE = ("bitcast_convert_type", "nextafter", "rng_uniform", "pure_callback", "io_callback")
_ROUNDING = ("floor", "ceil", "round")

# Integer arithmetic that overflows in 32 bits where NumPy's does not, as in year**3.
_INTEGER_ARITHMETIC = ("add", "sub", "mul", "neg", "integer_pow", "square", "convert_element_type")


class Source(enum.Flag):
    """What a value is computed from, besides Python numbers."""

    NONE = 0
    NUMPY = enum.auto()
    """An argument of the model that is a NumPy array of 64 bits."""
    DOUBLE = enum.auto()
    """A captured array of float64."""
    SINGLE = enum.auto()
    """An array that has 32 bits in the user's program."""
    SAMPLED = enum.auto()


def x64(enabled: bool = True) -> AbstractContextManager[Any]:
    """Returns a context that sets JAX's x64 mode for this thread."""
    return (jax.enable_x64 if hasattr(jax, "enable_x64") else jax.experimental.enable_x64)(enabled)  # moved in JAX 0.8


def wide(dtype: Any) -> Any:
    """Returns the dtype that values of a dtype have after widening."""
    return _WIDER.get(dtype, dtype)


def source_of(argument: Any) -> Source:
    """Classifies an array that the model is called with."""
    return Source.NUMPY if isinstance(argument, np.ndarray) and argument.dtype.itemsize == 8 else Source.SINGLE


def traced(function: Callable[..., Any], *arguments: Any) -> tuple[Any, Any]:
    """Traces a function in JAX's current mode. Returns its closed jaxpr in double precision, and its results' tree."""
    marked = functools.partial(solver_tolerances.with_markers, function)
    closed, results = jax.make_jaxpr(marked, return_shape=True)(*arguments)
    originals = Originals()
    if not jax.config.jax_enable_x64:
        with x64():
            originals.collect(function, *jax.tree.map(_double, arguments))
    return Widening(originals, {}).program(closed), jax.tree.structure(results)


def call(function: Callable[..., Any], *arguments: Any) -> Any:
    """Returns function(*arguments) as NumPy arrays, traced in JAX's current mode and computed in double precision."""
    closed, tree = traced(function, *arguments)
    with x64():
        typed = zip(jax.tree.leaves(arguments), closed.in_avals, strict=True)
        inputs = [np.asarray(x, aval.dtype) if isinstance(aval.dtype, np.dtype) else x for x, aval in typed]
        return jax.tree.unflatten(tree, jax.device_get(jax.jit(jaxpr_as_fun(closed))(*inputs)))


def _double(x: Any) -> Any:
    return np.asarray(x, wide(x.dtype)) if getattr(x, "dtype", None) in _WIDER else x


class Widening:
    """Widens the programs of one model. columns says what each of its array arguments was."""

    def __init__(self, originals: Originals, columns: Mapping[str, Source]) -> None:
        self._originals, self._columns = originals, columns
        self._done: dict[tuple[Any, ...], tuple[Any, Any, list[Source]]] = {}
        self._pinned: dict[int, tuple[Any, Any]] = {}  # both keep the original, so that its id stays in use

    def program(self, closed: Any, given: Sequence[str] = ()) -> Any:
        """Returns a closed jaxpr in double precision. Its last arguments are the given columns."""
        sampled = [Source.SAMPLED] * (len(closed.in_avals) - len(given))
        with x64():
            return self.called(self._pin(closed), [*sampled, *(self._columns[name] for name in given)])[0]

    def called(self, program: Any, sources: Sequence[Source]) -> tuple[Any, list[Source]]:
        """Returns a jaxpr, closed or not, in double precision, and the sources of its results."""
        key = (id(program), *sources)
        if key not in self._done:  # JAX lowers a function once if all its calls share the jaxpr
            self._done[key] = (program, *self._widened(program, sources))
        return self._done[key][1:]

    def _pin(self, program: Any) -> Any:
        """Returns a jaxpr whose dtypes stay as they are when x64 is on: it has no Python numbers and no weak types.

        JAX 0.6 would give the numbers 64 bits. So do the lowering rules that JAX writes in Python, such as sinpi's,
        to the constants that they make for a weakly typed float32.
        """
        if id(program) in self._pinned:
            return self._pinned[id(program)][1]
        jaxpr = getattr(program, "jaxpr", program)
        variables: dict[Any, Any] = {}

        def strong(atoms: Sequence[Any]) -> list[Any]:
            return [_typed(v) if isinstance(v, Literal) else variables.setdefault(v, _strong(v)) for v in atoms]

        def pinned(eqn: Any) -> Any:
            params = _with_jaxprs(eqn.params, self._pin)
            if "weak_type" in params:
                params["weak_type"] = False
            return eqn.replace(invars=strong(eqn.invars), outvars=strong(eqn.outvars), params=params)

        new = jaxpr.replace(
            constvars=strong(jaxpr.constvars),
            invars=strong(jaxpr.invars),
            outvars=strong(jaxpr.outvars),
            eqns=list(map(pinned, jaxpr.eqns)),
            debug_info=jaxpr.debug_info,
        )
        if hasattr(program, "consts"):
            new = ClosedJaxpr(new, list(map(_array, program.consts, jaxpr.constvars)))
        self._pinned[id(program)] = program, new
        return new

    def _widened(self, program: Any, sources: Sequence[Source]) -> tuple[Any, list[Source]]:
        jaxpr = getattr(program, "jaxpr", program)
        consts = [self._constant(c, v) for c, v in zip(getattr(program, "consts", ()), jaxpr.constvars, strict=False)]
        body = _Body(self, self._originals, jaxpr)
        inputs = [*jaxpr.constvars, *jaxpr.invars]
        body.sources.update(zip(inputs, [*(source for _, source in consts), *sources], strict=True))
        body.wide.update({v: _retyped(v, wide(_dtype(v))) for v in inputs if _is_single(v)})
        for eqn in jaxpr.eqns:
            body.add(eqn)
        results = [body.read(v, Source.NONE) for v in jaxpr.outvars]
        new = jaxpr.replace(
            constvars=[body.wide.get(v, v) for v in jaxpr.constvars],
            invars=[body.wide.get(v, v) for v in jaxpr.invars],
            outvars=results,
            eqns=_live(body.eqns, results),
            debug_info=jaxpr.debug_info,
        )
        closed = ClosedJaxpr(new, [value for value, _ in consts]) if hasattr(program, "consts") else new
        return closed, [body.source(v) for v in jaxpr.outvars]

    def _constant(self, value: Any, var: Any) -> tuple[Any, Source]:
        if not _is_single(var):
            return value, Source.NONE
        original = self._originals.of(value)
        return (value.astype(wide(value.dtype)), Source.SINGLE) if original is None else (original, Source.DOUBLE)


class _Body:
    """The equations of one widened jaxpr.

    An original variable keeps its type and is defined only if something reads it. wide has the float64 version of each
    float32 variable, and long the int64 version of some int32 ones.
    """

    def __init__(self, widening: Widening, originals: Originals, jaxpr: Any) -> None:
        self._widening, self._originals, self._jaxpr = widening, originals, jaxpr
        self.eqns: list[Any] = []
        self.sources: dict[Any, Source] = {}
        self.wide: dict[Any, Any] = {}
        self._long: dict[Any, Any] = {}
        self._narrow: set[Any] = set()

    def source(self, atom: Any) -> Source:
        """Returns what a variable or a literal is computed from."""
        return Source.NONE if isinstance(atom, Literal) else self.sources[atom]

    def read(self, atom: Any, partner: Source) -> Any:
        """Returns the wide version of an operand. A number that meets only float32 stays rounded as they are."""
        if not isinstance(atom, Literal):
            return self.wide.get(atom, atom)
        if not _is_single(atom):
            return atom
        value = np.asarray(atom.val, _dtype(atom))
        original = None if partner == Source.SINGLE else self._originals.of(value)
        return _literal(atom, value if original is None else original, wide(value.dtype))

    def _operand(self, atom: Any, eqn: Any, source: Source) -> Any:
        """Returns the wide version of an operand. A limit that clips data is part of the model, and stays."""
        if not (isinstance(atom, Literal) and _dtype(atom) == np.float32 and np.ndim(atom.val) == 0):
            return self.read(atom, source)
        has_array = any(getattr(v.aval, "shape", ()) for v in eqn.invars)  # captured integers have no source
        meets_data_only = Source.SAMPLED not in source and (source != Source.NONE or has_array)
        limit = None if meets_data_only else self._originals.limits.of(atom, eqn, self._jaxpr)
        return self.read(atom, source) if limit is None else _literal(atom, limit, np.dtype("float64"))

    def add(self, eqn: Any) -> None:
        """Adds the equations that replace one of the original jaxpr."""
        name = eqn.primitive.name
        source = _joined([self.source(v) for v in eqn.invars]) if eqn.invars else Source.SINGLE
        if eqn.primitive is solver_tolerances.MARKER:
            # Even a solve of data alone must accept its steps in 64 bits. In 32 it could reject for ever the step
            # size that it has chosen in 64.
            source = Source.SAMPLED
        self.sources.update(dict.fromkeys(eqn.outvars, source))
        in_numpy = Source.NUMPY in source and not source & (Source.SINGLE | Source.SAMPLED)
        fixed = Source.SAMPLED not in source and not eqn.effects
        if name in _BITWISE or name.startswith("random_") or fixed and name in _ROUNDING:
            self._add_narrow(eqn)
            for v in filter(_is_single, eqn.outvars):
                self.wide[v] = self._convert(eqn, v, _retyped(v, wide(_dtype(v))))
        elif fixed and not in_numpy:
            self._add_narrow(eqn)
            if any(map(_is_single, eqn.outvars)):
                self._add_wide(eqn, source, [_retyped(v, wide(_dtype(v))) for v in eqn.outvars])
        else:
            self._add_wide(eqn, source, [_retyped(v, wide(_dtype(v))) if _is_single(v) else v for v in eqn.outvars])
            if in_numpy and name in _INTEGER_ARITHMETIC and all(_dtype(v) == np.int32 for v in eqn.invars):
                self._add_long(eqn)

    def _add_narrow(self, eqn: Any) -> None:
        for v in eqn.invars:
            if not isinstance(v, Literal) and v in self.wide and v not in self._narrow:
                self._narrow.add(self._convert(eqn, self.wide[v], v))
        self._narrow.update(eqn.outvars)
        self.eqns.append(eqn)

    def _add_wide(self, eqn: Any, source: Source, results: list[Any]) -> None:
        operands = [self._operand(v, eqn, source) for v in eqn.invars]
        params = {key: wide(x) if isinstance(x, np.dtype) else x for key, x in eqn.params.items()}
        params = _with_jaxprs(params, functools.partial(self._called, eqn))
        self.wide.update({v: new for v, new in zip(eqn.outvars, results, strict=True) if _is_single(v)})
        self.eqns.append(eqn.replace(invars=operands, outvars=results, params=params))

    def _add_long(self, eqn: Any) -> None:
        """Repeats integer arithmetic in 64 bits, for the conversions of its results to floats."""
        (result,), int64 = eqn.outvars, np.dtype("int64")
        if _is_single(result) and eqn.invars[0] in self._long:
            self.eqns[-1] = self.eqns[-1].replace(invars=[self._long[eqn.invars[0]]])
        elif _dtype(result) == np.int32:
            operands = [
                _literal(v, v.val, int64)
                if isinstance(v, Literal)
                else self._long.get(v) or self._convert(eqn, v, _retyped(v, int64))
                for v in eqn.invars
            ]
            params = {key: int64 if isinstance(x, np.dtype) else x for key, x in eqn.params.items()}
            self._long[result] = _retyped(result, int64)
            self.eqns.append(eqn.replace(invars=operands, outvars=[self._long[result]], params=params))

    def _convert(self, near: Any, old: Any, new: Any) -> Any:
        """Defines the variable new as old in another dtype, at the source line of an equation, and returns it."""
        model = _conversion()
        params = model.params | {"new_dtype": _dtype(new), "weak_type": False}
        self.eqns.append(model.replace(invars=[old], outvars=[new], params=params, source_info=near.source_info))
        return new

    def _called(self, eqn: Any, x: Any) -> Any:
        """Widens a jaxpr that an equation calls."""
        if (double := retraced.in_double(eqn, x)) is not None:
            return double
        program, results = self._widening.called(x, self._passed(eqn, len(getattr(x, "jaxpr", x).invars)))
        if eqn.primitive.name in indices.CALLS:
            self.sources.update(zip(eqn.outvars, results, strict=True))
        return program

    def _passed(self, eqn: Any, count: int) -> list[Source]:
        """Returns the sources of the arguments of a jaxpr that an equation calls."""
        name, sources = eqn.primitive.name, [self.source(v) for v in eqn.invars]
        if name in indices.CALLS:
            return sources
        sources = [s | Source.SINGLE if Source.NUMPY in s else s for s in sources]  # JAX has converted the array
        if name == "cond":
            return sources[1:]
        if name == "scan":
            a, b = indices.scan_offsets(eqn)
            return [*sources[:a], *[_joined(sources)] * (b - a), *sources[b:]]
        return [_joined(sources)] * count


def _with_jaxprs(params: Mapping[str, Any], convert: Callable[[Any], Any]) -> dict[str, Any]:
    """Returns the parameters of an equation with each jaxpr converted, also in tuples."""

    def converted(x: Any) -> Any:
        if isinstance(x, tuple) and any(hasattr(part, "eqns") for part in x):
            return type(x)(*map(converted, x)) if hasattr(x, "_fields") else tuple(map(converted, x))
        return convert(x) if hasattr(x, "eqns") else x

    return {key: converted(x) for key, x in params.items()}


@functools.cache
def _conversion() -> Any:
    """Returns an equation that converts a dtype. Its parameters differ between versions of JAX."""
    return jax.make_jaxpr(lambda x: x.astype("float32"))(np.int32(0)).eqns[0]


def _joined(sources: Sequence[Source]) -> Source:
    return functools.reduce(operator.or_, sources, Source.NONE)


def _dtype(atom: Any) -> Any:
    return getattr(atom.aval, "dtype", None)


def _is_single(atom: Any) -> bool:
    return _dtype(atom) in _WIDER


def _retyped(var: Any, dtype: Any) -> Any:
    new = copy.copy(var)
    new.aval = var.aval if dtype == _dtype(var) else var.aval.update(dtype=dtype)
    return new


def _strong(var: Any) -> Any:
    if not getattr(var.aval, "weak_type", False):
        return var
    new = copy.copy(var)
    new.aval = var.aval.update(weak_type=False)
    return new


def _array(constant: Any, var: Any) -> Any:
    """Returns a constant in its variable's dtype: JAX 0.6 keeps the 64 bits of a NumPy array until it is used."""
    return np.asarray(constant, _dtype(var)) if isinstance(_dtype(var), np.dtype) else constant


def _typed(literal: Any) -> Any:
    return _literal(literal, literal.val, _dtype(literal))


def _literal(like: Any, value: Any, dtype: Any) -> Any:
    """Returns a literal whose value has its dtype, which a Python number would lose when x64 is on."""
    if not isinstance(dtype, np.dtype) or dtype == jax.dtypes.float0:
        return like
    return Literal(np.asarray(value).astype(dtype)[()], like.aval.update(dtype=dtype, weak_type=False))


def _live(eqns: Sequence[Any], results: Sequence[Any]) -> list[Any]:
    """Returns the equations that the results need."""
    needed, kept = {id(v) for v in results}, []
    for eqn in reversed(eqns):
        if eqn.effects or any(id(v) in needed for v in eqn.outvars):
            needed.update(map(id, eqn.invars))
            kept.append(eqn)
    return kept[::-1]
