"""Converts a run of a PyMC model to the InferenceData or DataTree that pymc.sample returns.

Dimensions, coordinates and data come from the model, through PyMC's own functions, so they keep their types.
"""

from __future__ import annotations

import warnings
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from drey._version import __version__
from drey.errors import InputError
from drey.results import labelled
from drey.warnings import IgnoredOptionWarning, warn

if TYPE_CHECKING:
    from drey.results.posterior import Posterior

_KEYWORDS = ("coords", "dims", "include_transformed", "log_likelihood", "log_prior", "save_warmup")


class Layout(NamedTuple):
    """What the result is to contain, from pymc.sample's var_names and idata_kwargs."""

    names: Sequence[str]  # of the posterior's variables
    omitted: Sequence[str]  # deterministics that need not be computed
    transformed: bool  # whether unconstrained values, such as sigma_log__, are among the names
    save_warmup: bool
    keywords: Mapping[str, Any]  # idata_kwargs

    @classmethod
    def of(cls, model: Any, var_names: Sequence[str] | None, keywords: Mapping[str, Any]) -> Layout:
        """Checks the arguments before anything is sampled."""
        if ignored := [name for name in keywords if name not in _KEYWORDS]:
            warn(IgnoredOptionWarning, f"drey ignores {', '.join(ignored)} in idata_kwargs")
        known = [v.name for v in (*model.free_RVs, *model.deterministics)]
        unconstrained = [v.name for v in model.value_vars if v.name not in known]
        names = known if var_names is None else [var_names] if isinstance(var_names, str) else list(var_names)
        if unknown := [name for name in names if name not in known and name not in unconstrained]:
            raise InputError(
                f"var_names: the model has no free or deterministic variable {unknown[0]!r} (it has {', '.join(known)})"
            )
        if keywords.get("include_transformed"):
            names = [*names, *unconstrained]
        omitted = [v.name for v in model.deterministics if v.name not in names]
        return cls(
            names, omitted, not set(names).isdisjoint(unconstrained), bool(keywords.get("save_warmup")), keywords
        )


def convert(posterior: Posterior, model: Any, layout: Layout, seconds: float) -> Any:
    """Returns a run's groups in memory, independent of its directory. seconds is how long it sampled."""
    import pymc as pm
    from pymc.backends import arviz as backend

    from drey_export import constants

    coords, dims = backend.coords_and_dims_for_inferencedata(model)
    labels = {
        "coords": {**coords, **layout.keywords.get("coords", {})},
        "dims": {**dims, **layout.keywords.get("dims", {})},
    }
    settings = posterior.run["settings"]
    tuning = (posterior.run.get("warmup") or {}).get("transitions", settings["warmup"])  # pooled warmup may end early
    if settings.get("kernel") == "lockstep":  # its warmup has no iterations
        tuning = 0
    attrs = {"sampling_time": seconds, "tuning_steps": tuning}
    groups = {}
    for name in ("posterior", "sample_stats", "warmup_posterior", "warmup_sample_stats"):
        if arrays := posterior._drawn.for_arviz(name).arrays:
            writable = {
                k: x if x.flags.writeable else x.copy() for k, x in arrays.items()
            }  # large ones are memory-mapped
            groups[name] = _dataset(writable, labels if name.endswith("posterior") else {}, attrs, drawn=True)
    for name, data in (
        ("observed_data", backend.find_observations(model)),
        ("constant_data", constants.of_pymc(model)),
    ):
        if data:
            groups[name] = _dataset(data, labels, {}, drawn=False)
    result = labelled.tree(groups)
    for group, compute in (("log_likelihood", pm.compute_log_likelihood), ("log_prior", pm.stats.compute_log_prior)):
        if wanted := layout.keywords.get(group):
            compute(result, var_names=None if wanted is True else wanted, model=model, progressbar=False)
    for name in groups.keys() & {
        "posterior",
        "warmup_posterior",
    }:  # only now: the log densities need all free variables
        labelled.put(result, name, groups[name][[k for k in groups[name].data_vars if k in layout.names]])
    return result


def _dataset(arrays: Mapping[str, Any], labels: Mapping[str, Any], attrs: Mapping[str, Any], drawn: bool) -> Any:
    """Returns arrays as an xarray.Dataset; drawn says whether their first dimensions are chain and draw."""
    from pymc.backends import arviz as backend

    leading: dict[str, Any] = {} if drawn else {"default_dims" if labelled.arviz_0() else "sample_dims": []}
    make = getattr(backend, "dict_to_dataset_drop_incompatible_coords", backend.dict_to_dataset)
    with warnings.catch_warnings():
        warnings.filterwarnings(
            "ignore", "(More chains|Found chain dimension)"
        )  # ArviZ guesses that the axes were swapped
        dataset = make(dict(arrays), coords=labels.get("coords", {}), dims=labels.get("dims", {}), **leading)
    return dataset.assign_attrs(attrs, inference_library="drey", inference_library_version=__version__)
