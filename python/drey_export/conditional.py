"""The program that draws some sites with the gibbs_fn of NumPyro's HMCGibbs."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import jax
import jax.numpy as jnp

from drey_export.errors import ExportError, place, words_of
from drey_export.lowering import needed_by
from drey_export.predict import WHICH, key_of


class Conditional:
    """A function (rng_key, gibbs_sites, hmc_sites) that returns new values of some sites, and their names."""

    def __init__(self, function: Callable[..., Any], sites: Sequence[str]) -> None:
        self._function = function
        self.sites = list(sites)

    def add_to(self, programs: Any, model: Any, stored: Sequence[str]) -> None:
        """Adds the program. model is the export of drey_export.model, and stored names the results of its constrain."""
        if unknown := [name for name in self.sites if name not in model.latent]:
            raise ExportError(f"gibbs_sites: {unknown[0]!r} is not a sampled site ({', '.join(model.latent)})")
        self._check_supports(model, programs.given_data())

        def program(position: Any, seed: Any, chain: Any, draw: Any, data: Any) -> dict[str, Any]:
            everything = model._constrained(model.discrete, position, data, deterministic=True)
            values = {name: everything[name] for name in stored}
            values |= self._draw(key_of(seed, chain, draw), values)
            return model._unconstrain(*(values[name] for name in model.latent), data)

        programs.add("conditional", program, [model.layout.spec(), *WHICH])

    def _draw(self, key: Any, values: Mapping[str, Any]) -> dict[str, Any]:
        own = {name: values[name] for name in self.sites}
        others = {name: x for name, x in values.items() if name not in own}
        try:
            drawn = self._function(rng_key=key, gibbs_sites=dict(own), hmc_sites=others)
        except Exception as e:  # whatever the user's function raises
            raise ExportError(f"JAX can't trace gibbs_fn{place(e)}: {words_of(e)}") from e
        if not isinstance(drawn, Mapping) or set(drawn) != set(own):
            raise ExportError(f"gibbs_fn must return a dict with the values of {', '.join(own)}")
        for name, x in own.items():
            if jnp.shape(drawn[name]) != x.shape:
                raise ExportError(f"gibbs_fn returns {name!r} with the shape {jnp.shape(drawn[name])}, want {x.shape}")
        return {name: jnp.asarray(drawn[name]).astype(x.dtype) for name, x in own.items()}

    def _check_supports(self, model: Any, data: Any) -> None:
        """Refuses a site that bounds another. That one keeps its unconstrained value, so the draw would move it."""
        others = [name for name in model.latent if name not in self.sites]

        def unconstrained(own: Any, values: Any, data: Any) -> list[Any]:
            parts = model._unconstrained_parts(values | own, data)
            return [parts[name] for name in others]

        values = jax.eval_shape(model._values, model.layout.spec(), data)
        jaxpr = jax.make_jaxpr(unconstrained)({name: values[name] for name in self.sites}, values, data).jaxpr
        for i, name in enumerate(others):
            if any(needed_by(jaxpr, i)[1][: len(self.sites)]):
                raise ExportError(f"the support of {name!r} depends on gibbs_sites: draw it in gibbs_fn, or use NUTS")
