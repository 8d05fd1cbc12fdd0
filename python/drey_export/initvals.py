"""Starting points of PyMC models that have an initval."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

import jax.numpy as jnp
import numpy as np

from drey_export.errors import ExportError

# With initval="prior" chains take turns at this many of PyMC's own draws, since JAX can't draw from every distribution.
_PRIOR_DRAWS = 32

# The jitter halves after this many failed attempts, so that an initval in a narrow feasible region is reached.
_ATTEMPTS = 4


def variables(model: Any) -> list[Any]:
    """Returns the latent variables that have an initval."""
    return [rv for rv in model.free_RVs if model.rvs_to_initial_values.get(rv) is not None]


def initial_points(model: Any, place: Callable[[Any], str]) -> dict[str, Any]:
    """Returns PyMC's initial points on unconstrained space: for each latent variable an array with a row per point.

    Variables without an initval are at their support points, on which an initval may rely: its bounds, for example.
    place gives the source location of a variable.
    """
    from pymc.initial_point import make_initial_point_fn

    strategies = [model.rvs_to_initial_values[rv] for rv in variables(model)]
    random = any(isinstance(strategy, str) and strategy == "prior" for strategy in strategies)
    point = make_initial_point_fn(model=model, return_transformed=True)
    with np.errstate(all="ignore"):
        points = [list(point(seed).values()) for seed in range(_PRIOR_DRAWS if random else 1)]
    out = {rv.name: np.stack([p[i] for p in points]) for i, rv in enumerate(model.free_RVs)}
    for rv in variables(model):
        if not np.isfinite(out[rv.name]).reshape(len(points), -1).all(axis=1).any():
            raise ExportError(
                f"the initval of {rv.name}{place(rv)} is outside the support of its distribution, or on the boundary: "
                "give a value inside"
            )
    return out


def jittered(
    points: dict[str, Any], uniform: dict[str, Any], discrete: Collection[str], which: tuple[Any, Any, Any]
) -> dict[str, Any]:
    """Returns a chain's start near one of the initial points; which is (seed, chain, attempt).

    uniform is drey's default start, from U(-2, 2). Half of it is PyMC's jitter of U(-1, 1), and --init feasible, which
    makes it 0, starts exactly at the initial point.
    """
    seed, chain, attempt = which
    out = {}
    for name, rows in points.items():
        out[name] = jnp.asarray(rows)[(seed[1] + chain + attempt) % len(rows)]
        if name not in discrete:
            out[name] += uniform[name] * jnp.exp2(-1 - (attempt // _ATTEMPTS).astype(uniform[name].dtype))
    return out
