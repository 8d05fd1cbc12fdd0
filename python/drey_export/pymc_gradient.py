"""Keeps NaN and infinity in the elements that a PyMC model discards out of its gradient.

In reverse mode, an element that pt.switch does not select has the cotangent 0, which JAX multiplies by the derivatives
of the operations that computed it. If one is NaN or infinite, so is the gradient. PyTensor avoids this in many cases by
moving the switch outwards (local_mul_switch_sink). Here an operation passes a cotangent of 0 on as 0, whatever its
derivative is, which covers those cases and others.

Such a guard costs a select for each element, and hides sufficient statistics. So an operation gets one only if all its
uses can discard elements, and its derivative may not be finite.
"""

from __future__ import annotations

import enum
import functools
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from jax.custom_derivatives import SymbolicZero

from drey_export.pymc_known import dtype_in_jax


def _names(text: str) -> frozenset[str]:
    return frozenset(text.split())


# Operations by the name of their class. These discard the elements that a condition or an index does not select.
_SELECTIONS = _names("Switch Clip Maximum Minimum ScalarMaximum ScalarMinimum IfElse LazyIfElse Max Min")
_LOOKUPS = _names("AdvancedSubtensor AdvancedSubtensor1")
# These use a part of their operand. PyTensor moves them before elementwise operations where it can.
_PARTS = _names("Subtensor ExtractDiag Split")
# A result of these is not finite if an operand isn't.
_ADDITIVE = _names(
    "Add Sub Neg Mul Sum Cast Identity Alloc DimShuffle Reshape SpecifyShape MakeVector Join CheckAndRaise Assert "
    "CheckParameterValue"
)
# Elementwise operations whose cotangents are not multiplied by anything that depends on their operands.
_LINEAR = _names("Add Sub Neg Cast Identity Second") | _SELECTIONS - {"Max", "Min"}
# Elementwise operations that are finite, with their derivatives, for finite operands.
_ENTIRE = _names("Mul Sqr Abs Sign Floor Ceil Sigmoid Softplus Tanh Sin Cos ArcTan ArcSinh Erf Erfc") | _LINEAR
# The operand that has to be positive for the same to hold.
_POSITIVE_OPERAND = {"TrueDiv": 1, "Reciprocal": 0, "Log": 0, "Log1p": 0, "Sqrt": 0, "Pow": 0, "GammaLn": 0}
_PRODUCTS = _names("Dot BatchedDot Einsum Convolve1d Convolve2d")
_ALONG_AXES = _names("Prod Max Min Softmax LogSoftmax CumOp")


class Use(enum.Flag):
    """How a log density uses a variable. Each flag says that there is such a path between them."""

    NONE = 0
    MASKED = enum.auto()
    """Through a selection."""
    WHOLE = enum.auto()
    """That keeps all elements: if one is NaN, so is the log density, and the gradient doesn't matter."""
    TERM = enum.auto()
    """On which -inf also reaches the log density."""


def protected(node: Any, function: Any, masks: Masks) -> Any:
    """Returns a function with the same values as the conversion of a node, and the gradient described above."""
    name = _name(node)
    if not _is_float(node.outputs[0]):
        return function
    if _is_elementwise(node) and name in _RULES:
        function = functools.partial(_RULES[name], function, dtype_in_jax(node.outputs[0].dtype))
    if not masks.needs_guard(node):
        return function
    if name in _PRODUCTS:
        return _with_finite_factors(function)
    if _is_elementwise(node) or name in _ALONG_AXES or _is_linear_algebra(node):
        return function if name in _LINEAR else functools.partial(_guarded, node, function)
    return function


def of_density(graph: Any, is_data: Sequence[bool]) -> Masks:
    """Analyses the graph of a log density. Inputs that are data may hold NaN."""
    return Masks(graph, [Use.WHOLE | Use.TERM], is_data)


class Masks:
    """The uses of a graph's variables, and the suspects: those that may not be finite although the log density is."""

    def __init__(self, graph: Any, outputs: Sequence[Use], suspect_inputs: Sequence[bool]) -> None:
        self.uses = _uses(graph, outputs)
        self.suspects = {x for x, suspect in zip(graph.inputs, suspect_inputs, strict=True) if suspect}
        for node in graph.toposort():
            if self.needs_guard(node):
                self.suspects.update(x for x in node.outputs if _is_float(x))

    def _is_suspect(self, x: Any) -> bool:
        return x in self.suspects or _is_float(x) and not np.isfinite(_constant(x, 0.0)).all()

    def needs_guard(self, node: Any) -> bool:
        """Reports whether a node may compute NaN or infinity that is then discarded."""
        if all(self.uses[x] != Use.MASKED for x in node.outputs):
            return False
        return _is_partial(node) or any(map(self._is_suspect, node.inputs))

    def within(self, node: Any, graph: Any) -> Masks:
        """Analyses an inner graph of one of the nodes."""
        results = [self.uses[x] for x in node.outputs]
        links = _Links.of(node)
        if links is None:
            use = Use.MASKED if Use.MASKED in results else Use.WHOLE
            return Masks(graph, [use] * len(graph.outputs), [True] * len(graph.inputs))
        outputs = links.of_outputs(graph, results)
        suspect = [self._is_suspect(node.inputs[i]) for i in links.inputs]
        while True:  # a suspect output of one step is a suspect input of the next
            masks = Masks(graph, outputs, suspect)
            fed = {i for x, fed in zip(graph.outputs, links.feeds, strict=True) if masks._is_suspect(x) for i in fed}
            if all(suspect[i] for i in fed):
                return masks
            suspect = [was or i in fed for i, was in enumerate(suspect)]


class _Links:
    """For each input and output of an inner graph, its index among the node's, and the inputs that an output feeds."""

    def __init__(self, inputs: Sequence[int], outputs: Sequence[int | None], feeds: Sequence[Sequence[int]]) -> None:
        self.inputs, self.outputs, self.feeds = inputs, outputs, feeds

    @staticmethod
    def of(node: Any) -> _Links | None:
        """Returns the links of a scan or an OpFromGraph, and None for other nodes."""
        graph, scan = getattr(node.op, "fgraph", None), getattr(node.op, "scan", node.op)
        if graph is None:
            return None
        inputs, outputs = range(len(graph.inputs)), range(len(graph.outputs))
        if not hasattr(scan, "get_oinp_iinp_iout_oout_mappings"):
            same = len(inputs) == len(node.inputs) and len(outputs) == len(node.outputs)
            return _Links(inputs, outputs, [()] * len(outputs)) if same else None
        found = scan.get_oinp_iinp_iout_oout_mappings()
        return _Links(
            [found["outer_inp_from_inner_inp"][i] for i in inputs],
            [found["outer_out_from_inner_out"].get(i) for i in outputs],  # the condition of until has none
            [found["inner_inp_from_inner_out"].get(i, ()) for i in outputs],
        )

    def of_outputs(self, graph: Any, results: Sequence[Use]) -> list[Use]:
        """Returns the uses of the inner outputs, given those of the node's results."""
        outputs = [Use.NONE if i is None else results[i] for i in self.outputs]
        while any(self.feeds):
            uses = _uses(graph, outputs)
            later = [functools.reduce(Use.__or__, (uses[graph.inputs[i]] for i in fed), Use.NONE) for fed in self.feeds]
            if all(new in old for new, old in zip(later, outputs, strict=True)):
                break
            outputs = [new | old for new, old in zip(later, outputs, strict=True)]
        return outputs


def _uses(graph: Any, outputs: Sequence[Use]) -> dict[Any, Use]:
    uses: dict[Any, Use] = defaultdict(lambda: Use.NONE)
    for x, use in zip(graph.outputs, outputs, strict=True):
        uses[x] |= use
    for node in reversed(graph.toposort()):
        results = [uses[x] if _is_float(x) else Use.NONE for x in node.outputs]
        if any(results) or any(map(_is_float, node.outputs)):
            for x, use in zip(node.inputs, _uses_of_operands(node, results), strict=True):
                uses[x] |= use
    return uses


def _uses_of_operands(node: Any, results: Sequence[Use]) -> list[Use]:
    name, n = _name(node), len(node.inputs)
    if links := _Links.of(node):
        graph, operands = node.op.fgraph, [Use.NONE] * n
        inner = _uses(graph, links.of_outputs(graph, results))
        for x, i in zip(graph.inputs, links.inputs, strict=True):
            operands[i] |= inner[x]
        return operands
    use = functools.reduce(Use.__or__, results)
    if name == "Switch" and Use.TERM in use and any(not np.isfinite(_constant(x, 0.0)).any() for x in node.inputs[1:]):
        return [Use.NONE, use, use]  # a support's bound: where the density is finite, the other branch is selected
    if name in _SELECTIONS | _LOOKUPS or hasattr(_core_op(node), "fgraph") and name not in _PRODUCTS:
        return [Use.MASKED] * n
    if name in _PARTS:
        return [use & ~Use.TERM if _drops_initial_values(node) else use & Use.MASKED] * n
    use = use if name in _ADDITIVE else use & ~Use.TERM
    if name == "Second":
        return [Use.NONE, use]
    return [Use.MASKED if getattr(node.op, "set_instead_of_inc", False) else use, *[use] * (n - 1)]


def _drops_initial_values(node: Any) -> bool:
    """Recognises the slice that pytensor.scan takes of a recurrent output."""
    x = node.inputs[0]
    if _name(node) != "Subtensor" or x.ndim != node.outputs[0].ndim or x.owner is None:
        return False
    links = _Links.of(x.owner)
    return links is not None and any(fed and i == x.index for i, fed in zip(links.outputs, links.feeds, strict=True))


def _is_partial(node: Any) -> bool:
    """Reports whether a node or its derivative may not be finite for finite operands."""
    name = _name(node)
    if not _is_elementwise(node):
        return _is_linear_algebra(node) or name == "LazyIfElse" or hasattr(_core_op(node), "fgraph")
    if name == "Exp":  # the transform of a positive parameter overflows only where a sampler diverges
        return _source(node.inputs[0]).owner is not None or not _is_parameter(_source(node.inputs[0]))
    if name == "Pow" and np.all(np.isin(_constant(node.inputs[1], -1), range(1, 10))):
        return False
    if name in _POSITIVE_OPERAND:
        x = _source(node.inputs[_POSITIVE_OPERAND[name]])
        return not (np.all(_constant(x, 0) > 0) or x.owner and _name(x.owner) == "Exp" and not _is_partial(x.owner))
    return name not in _ENTIRE


def _is_parameter(x: Any) -> bool:
    """Reports whether an input of a graph is PyMC's value variable of a transformed parameter."""
    return (x.name or "").endswith("__")


def _source(x: Any) -> Any:
    """Returns the variable whose elements another one repeats or rearranges."""
    while x.owner and _name(x.owner) in {"DimShuffle", "Alloc", "Subtensor", *_LOOKUPS}:
        x = x.owner.inputs[0]
    return x


def _constant(x: Any, otherwise: float) -> Any:
    data = getattr(_source(x), "data", None)
    return data if isinstance(data, (np.ndarray, np.generic)) else np.asarray(otherwise)


def _core_op(node: Any) -> Any:
    op = getattr(node.op, "core_op", node.op)
    return op.scalar_op if _is_elementwise(node) else op


def _name(node: Any) -> str:
    return type(_core_op(node)).__name__


def _is_elementwise(node: Any) -> bool:
    return type(node.op).__name__ == "Elemwise"


def _is_linear_algebra(node: Any) -> bool:
    return "linalg" in type(_core_op(node)).__module__


def _is_float(x: Any) -> bool:
    return str(getattr(x.type, "dtype", "")).startswith("float")


def _guarded(node: Any, function: Any, *operands: Any) -> Any:
    """Applies a function so that an operand's cotangent is 0 wherever those of the results that it affects are 0.

    Each operand gets a token. In the backward pass, _report puts the size of the results' cotangents into the token's,
    where _gate reads it. The function itself stays in the open, so that its own differentiation rules apply.
    """
    gated, tokens = list(operands), []
    for i, x in enumerate(operands):
        if isinstance(x, jax.core.Tracer) and jnp.issubdtype(x.dtype, jnp.floating):
            if _is_elementwise(node):  # before the cotangents of a broadcast operand are summed
                x = jnp.broadcast_to(x, jnp.broadcast_shapes(*map(jnp.shape, operands)))
            axes = _mixed_axes(node, x.ndim)
            gated[i], token = _gate(x, jnp.zeros([1 if k in axes else n for k, n in enumerate(x.shape)], x.dtype))
            tokens.append(token)

    def reported(y: Any) -> Any:
        return _report(y, tokens) if jnp.issubdtype(jnp.result_type(y), jnp.floating) else y

    return jax.tree.map(reported, function(*gated))


def _mixed_axes(node: Any, ndim: int) -> Sequence[int]:
    """Returns the axes of an operand along which an element affects other elements of the result."""
    if _is_elementwise(node):
        return ()
    axis = getattr(node.op, "axis", None) if _name(node) in _ALONG_AXES else None
    return range(ndim) if axis is None else [int(k) % ndim for k in np.atleast_1d(axis)]


@jax.custom_vjp
def _gate(x: Any, token: Any) -> tuple[Any, Any]:
    return x, token


_gate.defvjp(lambda x, token: ((x, token), None), lambda _, back: (jnp.where(back[1] == 0, 0, back[0]), None))


@jax.custom_vjp
def _report(y: Any, tokens: list[Any]) -> Any:
    return y


def _report_backward(tokens: list[Any], cotangent: Any) -> tuple[Any, list[Any]]:
    def size(token: Any) -> Any:
        if token.size == cotangent.size:
            return cotangent.reshape(token.shape).astype(token.dtype)
        axes = None if token.size == 1 else [k for k, n in enumerate(token.shape) if n == 1]
        return jnp.abs(cotangent).sum(axes).reshape(token.shape).astype(token.dtype)

    return cotangent, [size(token) for token in tokens]


_report.defvjp(lambda y, tokens: (y, tokens), _report_backward)


def _with_finite_factors(product: Any) -> Any:
    """Returns a multilinear function whose derivative takes 0 for the elements of its factors that are not finite.

    The elements of the product that these affect are not finite either, so the model discards them.
    """
    function = jax.custom_jvp(lambda *factors: product(*factors))

    def rule(factors: Sequence[Any], tangents: Sequence[Any]) -> tuple[Any, Any]:
        finite = [jnp.where(jnp.isfinite(x), x, 0) if jnp.issubdtype(x.dtype, jnp.floating) else x for x in factors]
        terms = [
            product(*finite[:i], t, *finite[i + 1 :]) for i, t in enumerate(tangents) if not isinstance(t, SymbolicZero)
        ]
        return product(*factors), sum(terms[1:], terms[0])

    function.defjvp(rule, symbolic_zeros=True)
    return function


def _extremum(first_wins: Any, function: Any, dtype: Any, *operands: Any) -> Any:
    """maximum or minimum. JAX's derivative multiplies by 0 or 1, which sqrt(maximum(x, 0)) turns into NaN."""
    binary = jax.custom_jvp(lambda x, y: function(x, y))
    binary.defjvp(lambda xs, tangents: (function(*xs), jnp.where(first_wins(*xs), *tangents)))
    return functools.reduce(binary, jnp.broadcast_arrays(*(jnp.asarray(x, dtype) for x in operands)))


def _with_slope(slope: Any, function: Any, dtype: Any, x: Any) -> Any:
    unary = jax.custom_jvp(lambda x: function(x))
    unary.defjvp(lambda xs, tangents: (function(*xs), slope(*xs) * tangents[0]))
    return unary(jnp.asarray(x, dtype))


def _sigmoid(_: Any, dtype: Any, x: Any) -> Any:
    return jax.lax.logistic(jnp.asarray(x, dtype))


def _softplus(_: Any, dtype: Any, x: Any) -> Any:
    def slope(x: Any) -> Any:
        e = jnp.exp(-jnp.abs(x))  # shared with the value, and with softplus(-x)
        return jnp.where(x >= 0, 1, e) / (1 + e)

    return _with_slope(slope, lambda x: jnp.maximum(x, 0) + jnp.log1p(jnp.exp(-jnp.abs(x))), dtype, x)


# PyTensor's derivatives, where JAX's differ at a tie, or come from a formula with a branch that overflows.
_RULES: dict[str, Any] = {
    "Abs": functools.partial(_with_slope, jnp.sign),
    "Log1mexp": functools.partial(_with_slope, lambda x: -1 / jnp.expm1(-x)),
    **dict.fromkeys(["Maximum", "ScalarMaximum"], functools.partial(_extremum, jnp.greater_equal)),
    **dict.fromkeys(["Minimum", "ScalarMinimum"], functools.partial(_extremum, jnp.less_equal)),
    # drey differentiates a log density itself once it has rewritten it. PyTensor's formulas for these then have a wrong
    # derivative at 0, where bounded parameters start, because they rely on JAX's derivative of |x| there.
    "Sigmoid": _sigmoid,
    "Softplus": _softplus,
}
