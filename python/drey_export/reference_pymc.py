"""The log density and gradient of a model as PyMC and PyTensor compute them, for drey.agreement to compare with.

The graphs run in PyTensor's Python backend: compiling them with Numba or C would take longer than the export.
"""

from __future__ import annotations

import functools
import math
import warnings
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

import numpy as np
import pytensor
from pymc import pytensorf
from pytensor.compile.mode import Mode, get_mode
from pytensor.graph.replace import clone_replace

from drey_export import pymc_fingerprint
from drey_export.errors import located
from drey_export.pymc_density import Density
from drey_export.reference import Evaluator, Values, latent_sites, split

# The functions of each model, with what they were made from. They read pymc.Data anew in each call.
_functions: weakref.WeakKeyDictionary[Any, tuple[Any, Any, dict[str, Any]]] = weakref.WeakKeyDictionary()


@contextmanager
def _in_python() -> Iterator[None]:
    """Keeps the inner functions of loops in Python too, and hides warnings about overflow at extreme points."""
    flags = pytensor.config.change_flags(mode="FAST_COMPILE", cxx="", traceback__limit=0)
    with flags, warnings.catch_warnings(), np.errstate(all="ignore"):
        warnings.simplefilter("ignore")
        yield


class OfPyMC:
    """Model.logp and its gradient. It implements drey.comparison.Reference."""

    library = "PyMC"
    single = False

    def __init__(self, density: Density, manifest: Mapping[str, Any]) -> None:
        model = density.model
        self._model, self._density, self._sites = model, density, latent_sites(manifest)
        self._inputs = [model.rvs_to_values[model[name]] for name in self._sites]
        self._continuous = [v for v in self._inputs if v.dtype.startswith("float")]
        state = (*model.basic_RVs, *model.potentials, *model.rvs_to_values.values(), model.check_bounds)
        graph = pymc_fingerprint.of_density(density)  # the logp of a CustomDist may read globals
        known, known_graph, self._functions = _functions.get(model, ((), None, {}))
        if list(map(id, known)) != list(map(id, state)) or graph is None or known_graph != graph:
            self._functions = {}
            _functions[model] = state, graph, self._functions

    @functools.cached_property
    def quick(self) -> Evaluator:
        """Evaluates the graph as it is, with equal subgraphs merged but no other rewrites."""

        def build(with_gradient: bool) -> Any:
            logp = self._density.total()
            gradient = pytensor.grad(logp, self._continuous, disconnected_inputs="ignore") if with_gradient else []
            return pytensor.function(self._inputs, [logp, *gradient], mode=Mode("py", "merge"), **_LENIENT)

        try:
            return self._evaluator("quick", build)
        except Exception:  # some operations, such as those of pymc.dims, run only after they are rewritten
            return self.careful

    @functools.cached_property
    def careful(self) -> Evaluator:
        """Evaluates a new graph with the rewrites that PyMC's samplers use, which stabilise it and its gradient."""

        def build(with_gradient: bool) -> Any:
            logp = pytensorf.rewrite_pregrad(self._model.logp())
            gradient = pytensor.grad(logp, self._continuous, disconnected_inputs="ignore") if with_gradient else []
            return self._rewritten(self._inputs, [logp, *gradient])

        return self._evaluator("careful", build)

    def _rewritten(self, inputs: Sequence[Any], outputs: Sequence[Any]) -> Any:
        mode = get_mode(Mode("py", "fast_run")).excluding("fusion", "inplace", "BlasOpt", "cxx_only")
        with self._model:  # whose check_bounds PyMC reads from the context
            return pytensorf.compile(inputs, outputs, mode=mode, **_LENIENT)

    def _evaluator(self, name: str, build: Callable[[bool], Any]) -> Evaluator:
        if name not in self._functions:
            with _in_python():
                try:
                    self._functions[name] = build(bool(self._continuous))
                except Exception:  # an operation whose gradient only JAX has
                    self._functions[name] = build(False)
        function = self._functions[name]

        def evaluate(position: Any, params: Values) -> tuple[float, Any]:
            try:
                with _in_python():
                    value, *parts = function(*self._arguments(position))
            except (ArithmeticError, AssertionError, IndexError, ValueError):  # invalid parameters
                return -math.inf, None
            except Exception:
                if name == "careful":
                    raise
                return self.careful(position, params)  # some operations fail unless they are rewritten
            if not parts:
                return float(value), None
            gradient = np.zeros(len(position))
            views = dict(zip(self._inputs, split(gradient, self._sites).values(), strict=True))
            for variable, part in zip(self._continuous, parts, strict=True):
                views[variable][...] = part
            return float(value), gradient

        return evaluate

    def _arguments(self, position: Any) -> list[Any]:
        parts = split(position, self._sites).values()
        return [x.astype(v.dtype) for x, v in zip(parts, self._inputs, strict=True)]

    def rejects_more(self) -> bool:
        """Reports whether the export is meant to be -inf at points where this density is finite."""
        return False

    def by_site(self, position: Any, params: Values) -> dict[str, float]:
        """Returns the log density of each variable and potential, without Jacobians."""
        scored = [*self._model.basic_RVs, *self._model.potentials]
        with _in_python():
            function = self._rewritten(self._inputs, self._model.logp(vars=scored, jacobian=False, sum=False))
            return {v.name: float(np.sum(x)) for v, x in zip(scored, function(*self._arguments(position)), strict=True)}

    def place(self, site: str) -> str:
        """Returns FILE:LINE of a site, or ''."""
        stacks = getattr(self._model[site].tag, "trace", None) or []
        return str(located([(file, line) for stack in stacks for file, line, *_ in reversed(stack)]))

    def position(self, values: Values) -> Any:
        """Returns the position at which the latent sites have these values."""
        model, variables = self._model, [self._model[name] for name in self._sites]
        with _in_python():
            if "position" not in self._functions:
                inputs = {rv: rv.type() for rv in variables}
                transforms = [model.rvs_to_transforms[rv] for rv in variables]
                free = [
                    rv if transform is None else transform.forward(rv, *rv.owner.inputs)
                    for rv, transform in zip(variables, transforms, strict=True)
                ]
                graph = clone_replace(free, replace=inputs)
                self._functions["position"] = pytensor.function(list(inputs.values()), graph, **_LENIENT)
            parts = self._functions["position"](*(np.asarray(values[rv.name], rv.dtype) for rv in variables))
        return np.concatenate([np.ravel(x) for x in parts])


_LENIENT = {"on_unused_input": "ignore", "accept_inplace": True}
