"""The log density and gradient of a model as NumPyro and JAX compute them, for drey.agreement to compare with.

The quick evaluation shares nothing with the export, except for handlers that let a model run which NumPyro would
refuse, and the negative binomial that NumPyro gets wrong. The careful one also shares its widening.
"""

from __future__ import annotations

import functools
import math
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from numpyro import handlers
from numpyro.distributions import biject_to
from numpyro.infer import util

from drey_export import constraint, enumeration, index_guards, jaxpr_hash, lowering, negative_binomial, rules, widening
from drey_export.density import declared
from drey_export.messengers import Comparable, DefaultKey, Places, SteadyCarry
from drey_export.params import unflattened

Values = Mapping[str, Any]
Evaluator = Callable[[Any, Values], tuple[float, Any]]

# A reference is evaluated a dozen times, so optimising its code would take longer than it saves.
_QUICK_COMPILATION = {"xla_backend_optimization_level": 0, "xla_llvm_disable_expensive_passes": True}

_MOST_CACHED = 16
_executables: dict[bytes, Any] = {}


def latent_sites(manifest: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """Returns the descriptions of the sites in the position."""
    return {site["name"]: site for site in manifest["sites"] if site["kind"] == "latent"}


def split(position: Any, sites: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Returns each site's part of a position."""
    shapes = {name: tuple(site["unconstrained_shape"]) for name, site in sites.items()}
    return {k: position[sites[k]["offset"] :][: math.prod(shape)].reshape(shape) for k, shape in shapes.items()}


class _InJax:
    """A log density that JAX traces in the user's x64 mode. It implements drey.comparison.Reference."""

    library = "JAX"

    def __init__(self, manifest: Mapping[str, Any]) -> None:
        self._dimension, self._sites = manifest["dimension"], latent_sites(manifest)
        self._params = {k: np.zeros(site["shape"]) for k, site in self._sites.items() if site.get("point")}
        self.single = not jax.config.jax_enable_x64

    def _log_density(self, position: Any, params: Values) -> Any:
        raise NotImplementedError

    @functools.cached_property
    def _traced(self) -> Any:
        with negative_binomial.stable():
            return lowering.pruned(jax.make_jaxpr(self._log_density)(np.zeros(self._dimension), self._params))

    @functools.cached_property
    def quick(self) -> Evaluator:
        """Evaluates the density as the library's own sampler does. The same model with other data is compiled once."""
        jaxpr, double = self._traced.jaxpr, not self.single
        consts = _constants(self._traced)

        def density(position: Any, params: Values, consts: Sequence[Any]) -> Any:
            return jax.core.eval_jaxpr(jaxpr, consts, position, *jax.tree.leaves(params))[0]

        def compiled() -> Any:
            arguments = np.zeros(self._dimension), self._params, consts
            lowered = _differentiated(density, lambda function: jax.jit(function).lower(*arguments))
            return lowered.compile(_QUICK_COMPILATION)

        try:
            key = jaxpr_hash.without_constants(self._traced) + repr(jax.tree.structure(self._params)).encode()
        except (AttributeError, TypeError):  # a custom derivative may change unseen
            return self._evaluator(compiled(), consts, double)
        if key not in _executables:
            _executables[key] = compiled()
            if len(_executables) > _MOST_CACHED:
                del _executables[next(iter(_executables))]
        return self._evaluator(_executables[key], consts, double)

    @functools.cached_property
    def careful(self) -> Evaluator:
        """Evaluates the same operations without the rounding errors of float32."""
        point = np.zeros(self._dimension), self._params
        closed = lowering.pruned(_differentiated(self._log_density, lambda f: widening.traced(f, *point)[0]))

        def function(position: Any, params: Values, consts: Sequence[Any]) -> Any:
            return jax.core.eval_jaxpr(closed.jaxpr, consts, position, *jax.tree.leaves(params))

        with widening.x64():
            consts = _constants(closed)
            executable = jax.jit(function).lower(*point, consts).compile(_QUICK_COMPILATION)
        return self._evaluator(executable, consts, True)

    def _evaluator(self, executable: Any, consts: Sequence[Any], double: bool) -> Evaluator:
        dtype = np.float64 if double else np.float32

        def evaluate(position: Any, params: Values) -> tuple[float, Any]:
            shaped = {name: params[name].astype(dtype).reshape(x.shape) for name, x in self._params.items()}
            try:
                with widening.x64(double):
                    value, *gradient = map(np.asarray, executable(position.astype(dtype), shaped, consts))
            except (RuntimeError, ValueError):  # a run-time check of Equinox, for which the export has NaN
                if not any("callback" in eqn.primitive.name for eqn in rules.equations(self._traced.jaxpr)):
                    raise
                return math.nan, None
            return float(value), np.asarray(gradient[0], float) if gradient else None

        return evaluate

    def rejects_more(self) -> bool:
        """Reports whether the export is meant to be -inf at points where this density is finite."""
        drawn = any(site.get("drawn") for site in self._sites.values())
        return drawn or index_guards.are_needed(self._traced)

    def by_site(self, position: Any, params: Values) -> dict[str, float]:
        """Returns the log density of each site, without Jacobians."""
        return {}

    def place(self, site: str) -> str:
        """Returns FILE:LINE of a site, or ''."""
        return ""

    def position(self, values: Values) -> Any:
        """Returns the position at which the latent sites have these values. Point estimates keep their first ones."""
        reals = {k: x for k, x in values.items() if k not in self._params and not self._sites[k].get("drawn")}
        free = widening.call(lambda reals: self._unconstrained({**values, **reals}, list(reals)), reals)
        position = np.zeros(self._dimension)
        for name, part in split(position, self._sites).items():
            part[...] = 0 if name in self._params else free.get(name, values[name])
        return position

    def _unconstrained(self, values: Values, names: Sequence[str]) -> dict[str, Any]:
        raise NotImplementedError


def _differentiated(density: Callable[..., Any], trace: Callable[[Callable[..., Any]], Any]) -> Any:
    """Returns trace(f), where f gives the log density and, if JAX can differentiate it, the gradient."""
    try:
        return trace(jax.value_and_grad(density))
    except (NotImplementedError, TypeError, ValueError):
        pass
    try:  # for loops of unknown length
        return trace(lambda *point: (density(*point), jax.jacfwd(density)(*point)))
    except (NotImplementedError, TypeError, ValueError):  # JAX lacks some derivatives that the export supplies
        return trace(lambda *point: (density(*point),))


def _constants(closed: Any) -> list[Any]:
    typed = zip(closed.consts, (v.aval.dtype for v in closed.jaxpr.constvars), strict=True)
    return [jax.device_put(np.asarray(x, dtype)) if isinstance(dtype, np.dtype) else x for x, dtype in typed]


class OfNumPyro(_InJax):
    """Minus NumPyro's potential energy. fixed has the values of the model's sites of numpyro.param."""

    library = "NumPyro"

    def __init__(self, model: Any, arguments: tuple[Any, Any], fixed: Values, manifest: Mapping[str, Any]) -> None:
        super().__init__(manifest)
        self._places = Places(SteadyCarry(model))
        self._arguments, self._fixed, self._enumerated = arguments, fixed, bool(manifest.get("summed_out"))

    def _with_fixed(self, values: Values) -> dict[str, Any]:
        """Returns values of sites as the model takes them, and the initial ones of the params that they lack."""
        trees = {name: unflattened(x, self._fixed[name]) for name, x in values.items() if name in self._fixed}
        return {**self._fixed, **values, **trees}

    def _given(self, position: Any, params: Values) -> tuple[Any, dict[str, Any]]:
        """Returns the model given its parameters and sampled discrete sites, and the other unconstrained values."""
        parts = split(position, self._sites)
        counts = {k: jnp.round(x).astype(int) for k, x in parts.items() if self._sites[k].get("drawn")}
        model = handlers.substitute(Comparable(DefaultKey(self._places)), data=self._with_fixed(params))
        model = handlers.condition(model, data=counts) if counts else model
        return model, {k: x for k, x in parts.items() if k not in counts and k not in params}

    def _log_density(self, position: Any, params: Values) -> Any:
        model, reals = self._given(position, params)
        args, kwargs = self._arguments
        if self._enumerated:
            trace = handlers.trace(handlers.substitute(handlers.seed(model, 0), substitute_fn=_anywhere))
            model = enumeration.enumerated(enumeration.marked(model), trace.get_trace(*args, **kwargs))
        return -util.potential_energy(model, args, kwargs, reals, enum=self._enumerated)

    def _unconstrained(self, values: Values, names: Sequence[str]) -> dict[str, Any]:
        known = self._with_fixed(values)

        def value(site: Mapping[str, Any]) -> Any:
            return known[site["name"]] if site["name"] in known else _anywhere(site)

        model = handlers.substitute(handlers.seed(Comparable(self._places), 0), substitute_fn=value)
        args, kwargs = self._arguments
        trace = handlers.trace(model).get_trace(*args, **kwargs)
        return {name: biject_to(trace[name]["fn"].support).inv(values[name]) for name in names}

    def by_site(self, position: Any, params: Values) -> dict[str, float]:
        """Returns the log density of each site, without Jacobians, or nothing if sites are marginalised."""

        def densities(position: Any, params: Values) -> Any:
            model, reals = self._given(position, params)
            values = util.constrain_fn(model, *self._arguments, reals)
            return util.compute_log_probs(model, *self._arguments, values)[0]

        if self._enumerated:
            return {}
        shaped = {name: x.reshape(self._params[name].shape) for name, x in params.items()}
        return {name: float(x) for name, x in widening.call(densities, position, shaped).items()}

    def place(self, site: str) -> str:
        """Returns FILE:LINE of a site, or ''."""
        return str(self._places.of(site))


def _anywhere(site: Mapping[str, Any]) -> Any:
    """Gives a latent site some value, without the sampler that an improper distribution lacks."""
    if site["type"] != "sample" or site["is_observed"]:
        return None
    fn = site["fn"]
    return fn.support.feasible_like(jnp.zeros(fn.shape(), int if fn.support.is_discrete else float))


class OfFunction(_InJax):
    """A drey.LogDensity with its data, plus the Jacobians of its constraints."""

    def __init__(self, density: Any, data: Values, manifest: Mapping[str, Any]) -> None:
        super().__init__(manifest)
        self._density, self._data = density, data

    def _log_density(self, position: Any, params: Values) -> Any:
        total, values = 0.0, {}
        for name, free in split(position, self._sites).items():
            bijector = self._bijector(name)
            values[name] = bijector(free)
            total += jnp.sum(bijector.log_abs_det_jacobian(free, values[name]))
        return total + (self._density.fn(values, dict(self._data)) if self._data else self._density.fn(values))

    def _unconstrained(self, values: Values, names: Sequence[str]) -> dict[str, Any]:
        return {name: self._bijector(name).inv(values[name]) for name in names}

    def _bijector(self, name: str) -> Any:
        return constraint.resolve(declared(self._density.parameters[name])[1])[1]
