"""Starting points of PyMC models that have an initval."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

import jax.numpy as jnp
import numpy as np

from drey_export.errors import ExportError

# With initval="prior" chains take turns at this many of PyMC's own draws, since JAX can't draw from every distribution.
_PRIOR_DRAWS = 32

# The jitter halves after this many failed attempts, so that an initval in a narrow feasible region is reached.
_ATTEMPTS = 4


def resolved(model: Any, given: Sequence[Mapping[Any, Any]]) -> list[dict[Any, Any]]:
    """Returns pymc.sample's initvals by variable. Their keys are variables, or names, also of unconstrained values."""
    from pymc.initial_point import convert_str_to_rv_dict

    known = {v.name for v in (*model.free_RVs, *model.value_vars)}
    ignored = {v.name for v in model.deterministics}  # pymc.find_MAP returns these, too
    named = [{getattr(key, "name", key): value for key, value in values.items()} for values in given]
    for name in {name for values in named for name in values} - known - ignored:
        free = ", ".join(v.name for v in model.free_RVs)
        raise ExportError(f"initvals: the model has no free variable {name!r} (it has {free})")
    return [convert_str_to_rv_dict(model, {k: x for k, x in values.items() if k in known}) for values in named]


def variables(model: Any, overrides: Sequence[Mapping[Any, Any]] = ()) -> list[Any]:
    """Returns the latent variables that have an initval, in the model or in one of the overrides."""
    sources = [model.rvs_to_initial_values, *overrides]
    return [rv for rv in model.free_RVs if any(values.get(rv) is not None for values in sources)]


def initial_points(
    model: Any, place: Callable[[Any], str], overrides: Sequence[Mapping[Any, Any]] = ()
) -> dict[str, Any]:
    """Returns PyMC's initial points on unconstrained space: for each latent variable an array with a row per point.

    Variables without an initval are at their support points, on which an initval may rely: its bounds, for example.
    place gives the source location of a variable. overrides replace the model's initvals: one for all chains, or one,
    and then one point, for each chain.
    """
    from pymc.initial_point import make_initial_point_fn

    strategies = [x for values in (model.rvs_to_initial_values, *overrides) for x in values.values()]
    random = any(isinstance(strategy, str) and strategy == "prior" for strategy in strategies)
    with np.errstate(all="ignore"):
        try:
            functions = [make_initial_point_fn(model=model, overrides=x) for x in overrides or [{}]]
            functions *= _PRIOR_DRAWS if random and len(functions) == 1 else 1
            points = [list(point(seed).values()) for seed, point in enumerate(functions)]
        except (TypeError, ValueError, AssertionError) as e:
            raise ExportError(f"PyMC can't compute the initial point: {str(e).strip().splitlines()[0]}") from e
    out = {rv.name: np.stack([p[i] for p in points]) for i, rv in enumerate(model.free_RVs)}
    for rv in variables(model, overrides):
        finite = np.isfinite(out[rv.name]).reshape(len(points), -1).all(axis=1)
        if not (finite.all() if len(overrides) > 1 else finite.any()):
            raise ExportError(
                f"the initval of {rv.name}{place(rv)} is outside the support of its distribution, or on the boundary: "
                "give a value inside"
            )
    return out


def jittered(
    points: dict[str, Any],
    uniform: dict[str, Any],
    discrete: Collection[str],
    which: tuple[Any, Any, Any],
    per_chain: bool = False,
) -> dict[str, Any]:
    """Returns a chain's start near one of the initial points; which is (seed, chain, attempt).

    uniform is drey's default start, from U(-2, 2). Half of it is PyMC's jitter of U(-1, 1), and --init feasible, which
    makes it 0, starts exactly at the initial point. With per_chain, point i is that of chain i.
    """
    seed, chain, attempt = which
    out = {}
    for name, rows in points.items():
        out[name] = jnp.asarray(rows)[(chain if per_chain else seed[1] + chain + attempt) % len(rows)]
        if name not in discrete:
            out[name] += uniform[name] * jnp.exp2(-1 - (attempt // _ATTEMPTS).astype(uniform[name].dtype))
    return out
