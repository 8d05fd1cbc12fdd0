"""Notes about indices that depend on sampled values, which indices.py can't evaluate.

index_guards.py rejects the points where they are out of range, but a rejected Gibbs proposal leaves no divergence to
show it. So they are also evaluated at a fixed set of trial positions, to name the line. An index that is out of range
where the density would be positive gives a note rather than an error, since the posterior may have no mass there.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import jax
import jax.extend
import numpy as np

from drey_export import indices
from drey_export.lowering import Programs, user_line

_TRIALS = 32

# Bounds of the unconstrained coordinates. Chains start within the first. The second reaches the outer 0.04 % of an
# interval; models with while loops are spared it, because a solver may never finish there.
_NEAR, _FAR = 2.0, 8.0

# Counts without an upper bound are tried up to 2 to this power above their lower bound.
_COUNT_BITS = 8

Site = Mapping[str, Any]


def notes(programs: Programs, sites: Sequence[Site], *, updates: bool = False) -> list[str]:
    """Returns a note for each indexing that is out of range at a trial position.

    sites are those of the manifest. updates says that x.at[i] counts too, although JAX documents that it drops them.
    """
    found = [bad for name in ("log_density", "constrain") for bad in _out_of_range(programs, name, sites, updates)]
    advice = (
        "Unless the result is masked, such points are rejected, or a deterministic value is NaN there. "
        "If that is not intended, bound the index, or clip it explicitly"
    )
    said = {(bad.line, bad.size): f"for some values of the parameters, {bad}. {advice}" for bad in found}
    return list(said.values())


def _out_of_range(programs: Programs, name: str, sites: Sequence[Site], updates: bool) -> Iterator[indices.BadIndex]:
    """Yields the bad indices of one program, each at the first trial position that has it."""
    closed, (_, *data) = programs.applied(name)
    every = list(indices.equations(closed.jaxpr))
    unchecked = {id(e) for e in every if indices.checked_axes(e) and (updates or not indices.is_update(e))}
    if unchecked:
        unchecked -= {id(e) for e, _ in indices.trace_extremes(closed, [None, *data])[1]}
    if not unchecked:
        return
    density, _ = programs.applied("log_density")
    has_loop = any(e.primitive.name == "while" for e in [*every, *indices.equations(density.jaxpr)])
    positions = _trial_positions(closed.in_avals[0], sites, _NEAR if has_loop else _FAR)
    program, checks = indices.trace_extremes(closed, [positions[0], *data])
    extremes, log_density = (jax.jit(jax.extend.core.jaxpr_as_fun(f)) for f in (program, density))
    for position in positions:
        ranges = zip(checks, map(np.asarray, extremes(*closed.consts, position, *data)), strict=True)
        for (eqn, size), (low, high) in ranges:
            index = indices.offending(low, high, size) if id(eqn) in unchecked else None
            if index is not None and np.isfinite(log_density(position, *data)[0]):
                unchecked.remove(id(eqn))
                yield indices.BadIndex(index, size, "", user_line(eqn), indices.is_update(eqn))


def _trial_positions(position: Any, sites: Sequence[Site], radius: float) -> Any:
    """Returns positions of the given type, one per row. In the first two, discrete sites are at their extremes."""
    rng = np.random.default_rng(0)
    radii: Any = np.resize([_NEAR, radius], (_TRIALS, 1))
    positions = radii * rng.uniform(-1, 1, (_TRIALS, *position.shape))
    for site in sites:
        if site.get("drawn"):
            part = positions[:, site["offset"] : site["offset"] + int(np.prod(site["shape"]))]
            counts: Any = site.get("values", 2 ** (1 + np.arange(_TRIALS)[:, None] % _COUNT_BITS))
            shares = rng.uniform(size=part.shape)
            shares[0], shares[1] = 0, np.nextafter(1, 0)
            part[:] = site.get("lowest", 0) + np.floor(shares * counts)
    return positions.astype(position.dtype)
