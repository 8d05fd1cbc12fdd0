"""What a NumPyro kernel samples, a model or a potential energy, and the ways between its values and drey's sites.

NumPyro's state z is unconstrained, and drey's initial values and draws are constrained. Functions of many points take
and return arrays with a leading axis.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from jax.flatten_util import ravel_pytree
from numpyro import handlers, infer
from numpyro.infer import util

from drey import models
from drey.errors import InputError
from drey.origins import Origin
from drey.results import program
from drey_export import widening

_POSITION = "z"
"""The only site of a potential energy."""


class Model:
    """A model with its arguments. After export, latent has the manifest's descriptions of the sampled sites."""

    def __init__(self, model: Any, args: Sequence[Any], kwargs: Mapping[str, Any], sample_discrete: bool) -> None:
        self._model, self._args, self._kwargs = model, tuple(args), dict(kwargs)
        self._sample_discrete = sample_discrete
        self._manifest: Mapping[str, Any] = {}
        self.latent: dict[str, Any] = {}

    def export(self, directory: str, labels: Mapping[str, Any]) -> tuple[str, Origin]:
        """Writes the program file, and returns its path and what predicts with the model."""
        drawn = self._discrete() if self._sample_discrete else []
        path, origin = models.program(self._model, self._args, self._kwargs, labels, directory, drawn=drawn)
        self._manifest = program.read(path)
        self.latent = {site["name"]: site for site in self._manifest["sites"] if site["kind"] == "latent"}
        return path, origin

    def _discrete(self) -> list[str]:
        """Returns the discrete latent sites that are not marked for enumeration."""
        with models.running():
            trace = self._trace(jax.random.key(0), infer.init_to_uniform)
        hidden = {name: site for name, site in trace.items() if site["type"] == "sample" and not site["is_observed"]}
        discrete = {name: site for name, site in hidden.items() if site["fn"].support.is_discrete}
        return [name for name, site in discrete.items() if site["infer"].get("enumerate") != "parallel"]

    def _trace(self, key: Any, strategy: Any) -> Any:
        started = handlers.substitute(handlers.seed(self._model, key), substitute_fn=strategy)
        return handlers.trace(started).get_trace(*self._args, **self._kwargs)

    def sizes(self) -> dict[str, int]:
        """Returns the continuous latent sites' numbers of unconstrained elements."""
        return {k: math.prod(site["unconstrained_shape"]) for k, site in self.latent.items() if not site.get("drawn")}

    def init(self, strategy: Any, chains: int, key: Any) -> Any:
        """Returns the option init for one of NumPyro's init strategies. drey retries those that it has itself."""
        function, keywords = getattr(strategy, "func", strategy), getattr(strategy, "keywords", {})
        free = [name for name, size in self.sizes().items() if size]
        if function is infer.init_to_uniform:
            radius = keywords.get("radius", 2)
            return None if radius == 2 else f"uniform:{radius}" if radius else "feasible"
        if function is infer.init_to_feasible:
            return "feasible"
        if function is infer.init_to_sample and "prior" in self._manifest["programs"]:
            return "prior"
        if function is infer.init_to_value:
            given = {name: x for name, x in keywords.get("values", {}).items() if name in free}
            return {name: np.broadcast_to(x, self.latent[name]["shape"]) for name, x in given.items()} or None

        def values(key: Any) -> dict[str, Any]:
            trace = self._trace(key, strategy)
            return {name: trace[name]["value"] for name in free}

        with models.running():
            return self.starts(widening.call(jax.vmap(values), jax.random.split(key, chains)))

    def starts(self, values: Mapping[str, Any]) -> list[dict[str, Any]]:
        """Returns the option init for values of sites, one for each chain."""
        free = [name for name, site in self.latent.items() if math.prod(site["unconstrained_shape"])]
        arrays = {name: np.asarray(values[name]) for name in free if name in values}
        return [dict(zip(arrays, chain, strict=True)) for chain in zip(*arrays.values(), strict=True)]

    def constrained(self, z: Any) -> Mapping[str, Any]:
        """Returns the values of the latent sites at unconstrained points."""
        if not isinstance(z, Mapping) or not set(self.sizes()) <= set(z) <= set(self.latent):
            raise InputError(f"init_params: want a dict with unconstrained values of {', '.join(self.sizes())}")
        return self._mapped(util.constrain_fn, z)

    def unconstrained(self, values: Mapping[str, Any]) -> Any:
        """Returns the unconstrained points of draws."""
        return self._mapped(util.unconstrain_fn, {name: values[name] for name in self.latent})

    def _mapped(self, convert: Any, points: Mapping[str, Any]) -> dict[str, Any]:
        """Converts the continuous sites; discrete ones keep their values."""

        def one(point: Mapping[str, Any]) -> dict[str, Any]:
            reals = {name: point[name].astype(float) for name in self.sizes()}
            counts = {name: x for name, x in point.items() if name not in reals}
            model = handlers.seed(handlers.substitute(self._model, data=counts), 0)
            converted = convert(model, self._args, self._kwargs, reals)
            return counts | {name: converted[name] for name in reals}

        with models.running():
            return dict(widening.call(jax.vmap(one), dict(points)))

    def gradient(self, z: Any) -> Any:
        """Returns the gradient of the potential energy at unconstrained points, or None with discrete sites."""
        if self._manifest.get("summed_out") or len(self.sizes()) < len(self.latent):
            return None
        model = handlers.seed(self._model, 0)
        return _gradient(lambda point: util.potential_energy(model, self._args, self._kwargs, point), z)

    def samples(self, values: Mapping[str, Any]) -> Any:
        """Returns draws as get_samples has them."""
        return {name: values[name] for name in sorted(values)}


def _gradient(energy: Any, z: Any) -> Any:
    with models.running():
        try:
            return widening.call(jax.vmap(jax.grad(energy)), z)
        except ValueError:  # a loop of unknown length has no reverse mode
            return widening.call(jax.vmap(jax.jacfwd(energy)), z)


class Potential:
    """A potential energy, a function of any pytree of arrays. point is one such, and gives the structure."""

    def __init__(self, energy: Any, point: Any) -> None:
        self._energy = energy
        with models.tracing():
            flat, self._unravel = ravel_pytree(jax.tree.map(lambda x: jnp.asarray(x, float), point))
        self.latent = {_POSITION: {"shape": flat.shape}}

    def export(self, directory: str, labels: Mapping[str, Any]) -> tuple[str, Origin]:
        """Writes the program file, and returns its path and what predicts with the model."""
        density = models.LogDensity(lambda values: -self._energy(self._unravel(values[_POSITION])), self.sizes())
        return models.program(density, (), {}, labels, directory)

    def sizes(self) -> dict[str, int]:
        """Returns the number of elements of the only site."""
        return {_POSITION: self.latent[_POSITION]["shape"][0]}

    def starts(self, values: Mapping[str, Any]) -> list[dict[str, Any]]:
        """Returns the option init for values of the site, one for each chain."""
        return [{_POSITION: x} for x in np.asarray(values[_POSITION])]

    def constrained(self, z: Any) -> Mapping[str, Any]:
        """Returns the site's values at points."""
        return {_POSITION: np.concatenate([np.reshape(x, (len(x), -1)) for x in jax.tree.leaves(z)], 1)}

    def unconstrained(self, values: Mapping[str, Any]) -> Any:
        """Returns the points of draws."""
        with models.tracing():
            return jax.device_get(jax.vmap(self._unravel)(values[_POSITION]))

    def gradient(self, z: Any) -> Any:
        """Returns the gradient of the potential energy at points."""
        return _gradient(self._energy, z)

    samples = unconstrained
