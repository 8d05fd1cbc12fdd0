"""What a NumPyro kernel samples, a model or a potential energy, and the ways between its values and drey's sites.

NumPyro's state z is unconstrained, and drey's initial values and draws are constrained. Functions of many points take
and return arrays with a leading axis.
"""

from __future__ import annotations

import hashlib
import math
import os
from collections.abc import Mapping, Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from jax.flatten_util import ravel_pytree
from numpyro import handlers, infer
from numpyro.distributions import biject_to
from numpyro.infer import util
from numpyro.util import _validate_model

from drey import exporting, models, streaming, warnings
from drey._version import __version__
from drey.errors import InputError, ModelError
from drey.numpyro import kernels
from drey.origins import Origin
from drey.results import program
from drey.subsampling import WholePlates
from drey_export import widening

_POSITION = "z"
"""The only site of a potential energy."""


class _Exported:
    """What the manifest of a target's program file says, once it is exported."""

    manifest: Mapping[str, Any]
    source = ""  # names the table whose rows replace those of the program file
    unstreamable: ModelError | None = None  # why such a table must have the shapes of the model's arguments

    def spans(self) -> dict[str, range]:
        """Returns each latent site's elements of drey's position."""
        latent = [site for site in self.manifest["sites"] if site["kind"] == "latent"]
        return {s["name"]: range(s["offset"], s["offset"] + math.prod(s["unconstrained_shape"])) for s in latent}

    def digest(self) -> str:
        """Returns a digest of the log density, its data, and the version of drey, which may arrange them."""
        entries = [self.manifest["programs"]["log_density"], *self.manifest["columns"]]
        text = " ".join([__version__, *(entry["sha256"] for entry in entries)]) + self.source
        return hashlib.sha256(text.encode()).hexdigest()

    def gibbs_option(self) -> str | None:
        """Returns the option that has the function of HMCGibbs draw its sites, or None without one."""
        sites = self.manifest.get("conditional_sites")
        return f"own: {' '.join(sites)}" if sites else None


class Model(_Exported):
    """A kernel's model with its arguments. After export, latent has the manifest's descriptions of sampled sites.

    options are those of drey.sample. If their data are a table of another length, the arguments have only example rows.
    """

    def __init__(self, kernel: Any, args: Sequence[Any], kwargs: Mapping[str, Any], options: Mapping[str, Any]) -> None:
        data = options.get("data")
        if streaming.is_source(data):
            self.source = os.path.abspath(data) if isinstance(data, (str, os.PathLike)) else type(data).__name__
            args, kwargs = models.as_arrays(args, kwargs) or (args, kwargs)
        self._options = options
        self._kernel, self._args, self._kwargs = kernel, tuple(args), dict(kwargs)
        self._model = kernels.model(kernel)
        if kernels.subsamples(kernel):
            self._model = WholePlates(self._model)
        self.latent: dict[str, Any] = {}

    def export(self, directory: str, labels: Mapping[str, Any]) -> tuple[str, Origin]:
        """Writes the program file, and returns its path and what predicts with the model."""
        drawn = self._discrete() if kernels.samples_discrete(self._kernel) else []
        sites = {"drawn": drawn, "gibbs": kernels.gibbs(self._kernel)}

        def export(args: Sequence[Any], kwargs: Mapping[str, Any], directory: str) -> tuple[str, Origin]:
            return exporting.program(self._model, args, kwargs, labels, directory, **sites)

        path, origin = export(self._args, self._kwargs, directory)
        if self.source and not streaming.has_same_shapes(self._options, path):
            try:
                streaming.generalise(self._model, self._args, self._kwargs, path, export)
            except ModelError as e:  # a stream or a large table with the shapes of the arguments can still replace them
                self.unstreamable = e
        self.manifest = program.read(path)
        self.latent = {site["name"]: site for site in self.manifest["sites"] if site["kind"] == "latent"}
        self._warn_of_missing_plates()
        return path, origin

    def _warn_of_missing_plates(self) -> None:
        """Issues the warning of NumPyro's MCMC about a batch dimension without a plate, often a wrong broadcast."""
        try:
            with models.running():
                jax.eval_shape(lambda: _validate_model(self._trace(jax.random.key(0), infer.init_to_uniform)))
        except Warning:  # which the caller has made an error
            raise
        except Exception:  # a model that only the export can trace
            return

    def options(self) -> dict[str, Any]:
        """Returns the options of HMCGibbs and HMCECS, which depend on the exported model."""
        if not kernels.subsamples(self._kernel):
            return {"gibbs": self.gibbs_option()}
        if not self._model.requested:
            raise InputError("HMCECS: the model subsamples no plate: give one a subsample_size, or use NUTS")
        if drawn := [name for name, site in self.latent.items() if site.get("drawn")]:
            warnings.warn(warnings.NoteWarning, f"HMCECS reads all rows, because it samples the discrete {drawn[0]!r}")
            return {}
        return {**kernels.subsampling_options(self._kernel), **self._model.options(self.manifest)}

    def constants(self) -> dict[str, Any] | None:
        """Returns the values of the sites if the model has nothing to sample, and otherwise None."""
        try:
            with models.running():
                trace = self._trace(jax.random.key(0), infer.init_to_uniform)
                latent = {k: s for k, s in trace.items() if s["type"] == "sample" and not s["is_observed"]}
                free = any(np.size(biject_to(s["fn"].support).inv(s["value"])) for s in latent.values())
        except Exception:  # a discrete site, or a mistake that the export reports
            return None
        stored = [name for name, site in trace.items() if name in latent or site["type"] == "deterministic"]
        return None if free else {name: np.asarray(trace[name]["value"]) for name in stored}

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
        """Returns the numbers of unconstrained elements of the sites that the continuous kernel updates."""
        others = [k for k, site in self.latent.items() if site.get("drawn")]
        others += self.manifest.get("conditional_sites", [])
        return {name: len(span) for name, span in self.spans().items() if name not in others}

    def init(self, strategy: Any, chains: int, key: Any) -> Any:
        """Returns the option init for one of NumPyro's init strategies. drey retries those that it has itself."""
        function, keywords = getattr(strategy, "func", strategy), getattr(strategy, "keywords", {})
        free = [name for name, span in self.spans().items() if span and not self.latent[name].get("drawn")]
        if function is infer.init_to_uniform:
            radius = keywords.get("radius", 2)
            return None if radius == 2 else f"uniform:{radius}" if radius else "feasible"
        if function is infer.init_to_feasible:
            return "feasible"
        if function is infer.init_to_sample and "prior" in self.manifest["programs"]:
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
        if isinstance(z, Mapping) and kernels.subsamples(self._kernel):  # NumPyro's own state has the subsample
            z = {name: x for name, x in z.items() if name not in self._model.requested}
        if not isinstance(z, Mapping) or not set(self.sizes()) <= set(z) <= set(self.latent):
            raise InputError(f"init_params: want a dict with unconstrained values of {', '.join(self.sizes())}")
        return self._mapped(util.constrain_fn, z)

    def unconstrained(self, values: Mapping[str, Any]) -> Any:
        """Returns the unconstrained points of draws."""
        return self._mapped(util.unconstrain_fn, {name: values[name] for name in self.latent})

    def _mapped(self, convert: Any, points: Mapping[str, Any]) -> dict[str, Any]:
        """Converts the continuous kernel's sites; those of Gibbs updates keep their values."""

        def one(point: Mapping[str, Any]) -> dict[str, Any]:
            reals = {name: point[name].astype(float) for name in self.sizes()}
            counts = {name: x for name, x in point.items() if name not in reals}
            model = handlers.seed(handlers.condition(self._model, data=counts), 0)
            converted = convert(model, self._args, self._kwargs, reals)
            return counts | {name: converted[name] for name in reals}

        with models.running():
            return dict(widening.call(jax.vmap(one), dict(points)))

    def gradient(self, z: Any) -> Any:
        """Returns the gradient of the potential energy at unconstrained points.

        It is None with Gibbs or discrete sites, and if other data have replaced the arguments.
        """
        if self.source or self.manifest.get("summed_out") or len(self.sizes()) < len(self.latent):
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


class Potential(_Exported):
    """A potential energy, a function of any pytree of arrays. point is one such, and gives the structure."""

    def __init__(self, energy: Any, point: Any) -> None:
        self._energy = energy
        with models.tracing():
            flat, self._unravel = ravel_pytree(jax.tree.map(lambda x: jnp.asarray(x, float), point))
        self.latent = {_POSITION: {"shape": flat.shape}}

    def export(self, directory: str, labels: Mapping[str, Any]) -> tuple[str, Origin]:
        """Writes the program file, and returns its path and what predicts with the model."""
        density = models.LogDensity(lambda values: -self._energy(self._unravel(values[_POSITION])), self.sizes())
        path, origin = exporting.program(density, (), {}, labels, directory)
        self.manifest = program.read(path)
        return path, origin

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


Target = Model | Potential
