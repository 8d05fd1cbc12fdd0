"""Predictions of a NumPyro model, by numpyro.infer.Predictive."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, cast

from drey import models
from drey.errors import InputError, ModelError
from drey.origins import WITHOUT_VALUES, Origin, columns
from drey.origins.blocks import in_blocks
from drey.results.groups import DRAWN, Group

if TYPE_CHECKING:
    from drey.comparison import Reference
    from drey.results.groups import Groups

Arguments = tuple[Sequence[Any], Mapping[str, Any]]


class NumPyro(Origin):
    """A function with the arguments that it was sampled with, and the values of its sites of numpyro.param."""

    def __init__(self, model: Any, args: Sequence[Any], kwargs: Mapping[str, Any], fixed: Mapping[str, Any], guide: Any = None) -> None:
        self._model, self._args, self._kwargs, self._fixed = model, tuple(args), dict(kwargs), fixed
        self._guide = guide

    def reference(self, manifest: Mapping[str, Any]) -> Reference | None:
        """Returns the log density as NumPyro computes it."""
        from drey_export.reference import OfNumPyro

        return cast("Reference", OfNumPyro(self._model, (self._args, self._kwargs), self._fixed, manifest))

    def param(self, name: str, stored: Any) -> Any:
        """Returns a fitted parameter as the model declares it: a tree of arrays is stored as one vector."""
        from drey_export import params

        return params.unflattened(stored, self._fixed[name])

    def guide_params(self, points: Mapping[str, int], read: Callable[[], Sequence[Any]]) -> dict[str, Any]:
        """Returns the fitted parameters of the guide that are too many to be sites."""
        if self._guide is None:
            return {}
        import jax
        import numpy as np
        from drey_export.guide import Guide

        with models.running():
            guide = Guide(self._guide, self._args, self._kwargs)
            if set(guide.params) <= set(points):
                return {}
            particles = [guide.own_values(vector, points) for vector in read()]
        return dict(particles[0] if len(particles) == 1 else jax.tree.map(lambda *each: np.stack(each), *particles))

    def fixed_params(self) -> list[str]:
        """Returns the names of the sites of numpyro.param and numpyro.mutable on which the density depends."""
        from drey_export import params

        with models.running():
            return list(params.in_density(self._model, self._args, self._kwargs, self._fixed))

    def predict(self, drawn: Groups, data: Any, new_groups: bool, seed: int) -> Group:
        """Returns deterministic values and observations for other data, for each draw of the posterior one."""
        import jax
        import numpy as np
        from drey_export import indices, widening
        from drey_export.arguments import names_of
        from drey_export.messengers import Unconditioned
        from numpyro import handlers
        from numpyro.infer import Predictive

        posterior = drawn["posterior"].arrays
        if lacking := [name for name in drawn.points() if name not in posterior and name in self._declared()]:
            raise InputError(f"the fit did not store the parameter {lacking[0]!r}: fit again without save= and exclude=")
        with models.running():
            model = handlers.substitute(Unconditioned(self._model), data={**self._fixed, **drawn.params()})
            (args, kwargs), sites = _sites(model, *self._arguments(data))
            latent = [name for name, site in sites.items() if site["type"] == "sample" and name in posterior]
            new = [name for name in latent if np.shape(sites[name]["value"]) != posterior[name].shape[2:]]
            if new and not new_groups:
                raise InputError(f"{', '.join(new)}: {WITHOUT_VALUES}")
            wanted = [name for name in sites if name not in latent]
            named = dict(zip(names_of(self._model, len(args)), args, strict=True)) | dict(kwargs)

            def block(some: Group, seed: int) -> Group:
                shape = next(iter(some.arrays.values())).shape[:2]

                def predicted(inputs: tuple[Any, Mapping[str, Any]]) -> Any:
                    key, known = inputs
                    draws = {"posterior_samples": known} if known else {"num_samples": shape[0] * shape[1]}
                    return Predictive(model, **draws, batch_ndims=2, return_sites=wanted)(key, *args, **kwargs)

                inputs = jax.random.key(seed), {name: some.arrays[name] for name in latent if name not in new}
                for bad in indices.of_function(predicted, inputs, named):
                    if not bad.is_update:
                        raise InputError(f"data: {bad}: predict only for groups that the model has")
                found = widening.call(predicted, inputs)
                return _group({name: np.asarray(found[name]).reshape(*shape, *found[name].shape[2:]) for name in wanted}, drawn)

            return in_blocks(drawn, sum(np.size(sites[name]["value"]) for name in wanted), seed, block)

    def _declared(self) -> set[str]:
        """Returns the names of the model's own sites, which those of a guide's parameters are not."""
        from numpyro import handlers
        from numpyro.infer import init_to_uniform

        model = handlers.substitute(handlers.seed(self._model, rng_seed=0), substitute_fn=init_to_uniform())
        with models.running():
            return set(handlers.trace(model).get_trace(*self._args, **self._kwargs))

    def _arguments(self, data: Any) -> Arguments:
        """Returns the model's arguments: the data, None for what was observed, and for all else what the run had."""
        import numpy as np
        from drey_export.arguments import names_of

        names = names_of(self._model, len(self._args))
        known = list(dict.fromkeys([*names, *models.parameters(self._model, 0)[0], *self._kwargs]))
        given = columns(data, known, "the model's arguments")
        others = {name: x for name, x in {**dict(zip(names, self._args, strict=True)), **self._kwargs}.items() if name not in given}
        _, sites = _sites(self._model, self._args, self._kwargs)
        observed = [np.asarray(site["value"]) for site in sites.values() if site["type"] == "sample" and site["is_observed"]]
        for name, x in others.items():
            if hasattr(x, "shape") and any(np.array_equal(x, value) for value in observed):
                others[name] = None
        now = others | given
        return [now.pop(name) for name in names], now


def _sites(model: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> tuple[Arguments, dict[str, Any]]:
    """Returns the sites of one run of the model, with the arguments that it takes: arrays where it fails with columns of tables."""
    from drey_export.errors import place, words_of
    from drey_export.messengers import is_factor
    from numpyro import handlers
    from numpyro.infer import init_to_uniform

    started = handlers.substitute(handlers.seed(model, rng_seed=0), substitute_fn=init_to_uniform())
    try:
        trace = handlers.trace(started).get_trace(*args, **kwargs)
    except Exception as e:  # whatever a model raises
        arrays = models.as_arrays(args, kwargs)
        if arrays is not None:
            return _sites(model, *arrays)
        raise ModelError(f"the model does not run with these data{place(e)}: {words_of(e)}") from None
    kinds = {name: site for name, site in trace.items() if site["type"] in ("sample", "deterministic")}
    return (args, kwargs), {name: site for name, site in kinds.items() if site["type"] != "sample" or not is_factor(site["fn"])}


def _group(arrays: Mapping[str, Any], drawn: Groups) -> Group:
    """Returns draws with the dimensions that their sites had in the run, and labels of those that parameters have, too."""
    posterior, observed = drawn["posterior"], drawn["observed_data"]
    before = {**{name: [*DRAWN, *dims] for name, dims in observed.dims.items()}, **posterior.dims}
    dims = {}
    for name, x in arrays.items():
        made = [*DRAWN, *(f"{name}_dim_{i}" for i in range(x.ndim - 2))]
        dims[name] = before[name] if len(before.get(name, ())) == x.ndim else made
    lengths = {dim: n for name, x in arrays.items() for dim, n in zip(dims[name], x.shape, strict=True)}
    coords = {dim: labels for dim, labels in posterior.coords.items() if len(labels) == lengths.get(dim)}
    return Group(arrays, dims, coords, posterior.types)
