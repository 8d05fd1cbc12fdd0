"""The state of the chains after a run, in NumPyro's types."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import jax
import numpy as np
from numpyro.infer.hmc import HMCState
from numpyro.infer.hmc_util import HMCAdaptState

from drey.errors import Error
from drey.numpyro import kernels, metric, targets, tuning


class NoState(Error):
    """The last values of a site are neither in the draws nor in a checkpoint."""


class GibbsState(HMCState):  # type: ignore[misc]
    """The state of a kernel with an inner one, such as HMCGibbs. drey has one state for both."""

    __slots__ = ()

    @property
    def hmc_state(self) -> GibbsState:
        """The inner kernel's state."""
        return self


def array(x: Any) -> Any:
    """Returns a JAX array without compiling a conversion."""
    return jax.device_put(np.array(x, jax.dtypes.canonicalize_dtype(x.dtype)))


def array_of_draws(x: Any) -> Any:
    """Returns array(x), but rounds no value onto 0 or outwards onto ±1, where a support may end."""
    dtype = jax.dtypes.canonicalize_dtype(x.dtype)
    if dtype == x.dtype or x.dtype != np.float64:
        return array(x)
    size, limits = np.abs(x), np.finfo(dtype)
    inside = np.clip(size, limits.tiny, 1 - limits.epsneg)  # JAX takes anything below tiny for 0
    return array(np.where((size > 0) & (size < 1), np.copysign(inside, x), x))


def after(
    sampler: Any,
    target: targets.Target,
    draws: Mapping[str, Any],
    ends: Mapping[str, Any],
    seed: int,
    tuned: tuning.Tuning,
) -> Any:
    """Returns the state after the last of some draws, without the leading axis for a single chain.

    draws have the shape chains × draws × …, and ends has the last values of fields.
    """
    if not set(target.latent) <= set(draws):
        draws = _from_checkpoints(target, draws, tuned)
    chains, length = next(iter(draws.values())).shape[:2]
    flat = target.unconstrained({name: x.reshape(chains * length, *x.shape[2:]) for name, x in draws.items()})
    points = jax.tree.map(lambda x: x.reshape(chains, length, *x.shape[1:]), flat)
    z = jax.tree.map(lambda x: x[:, -1], points)
    kernel, saved = kernels.continuous(sampler), tuned.parsed()
    own = tuning.inverse_mass(saved, target) if saved and "map" not in saved else None
    adapted = metric.fields(kernel, tuned.warmup, points, target, own)
    adapted["mm_state"] = tuned.bound(target, z, adapted.get("inverse_mass_matrix"))
    adapted["step_size"] = np.array(saved.get("step_sizes", ends["adapt_state.step_size"]), float)
    adaptation = HMCAdaptState(*map(adapted.get, HMCAdaptState._fields))
    known = jax.tree.map(array, {**ends, "z": z, "z_grad": target.gradient(z), "adapt_state": adaptation})
    known["rng_key"] = jax.random.split(jax.random.fold_in(jax.random.key(seed % 2**31), seed >> 32), chains)
    known = jax.tree.map(lambda x: x[0], known) if chains == 1 else known
    return (HMCState if kernel is sampler else GibbsState)(*map(known.get, HMCState._fields))


def _from_checkpoints(target: targets.Target, stored: Mapping[str, Any], tuned: tuning.Tuning) -> dict[str, Any]:
    """Returns one draw of each chain with all latent sites, for a run that did not store some."""
    last = tuned.parsed().get("last_values")
    if last is None:
        lacking = next(name for name in target.latent if name not in stored)
        reason = f" ({tuned.unavailable})" if tuned.unavailable else ""
        raise NoState(f"last_state: neither the draws nor a checkpoint has {lacking!r}{reason}: store that site")
    chains = len(next(iter(last.values())))
    draws = {}
    for name, site in target.latent.items():
        shape, dtype = (chains, 1, *site["shape"]), int if site.get("drawn") else float
        # A site without freedom, such as a simplex of one element, is in no checkpoint, and any value serves.
        draws[name] = np.reshape(last[name], shape).astype(dtype) if name in last else np.ones(shape, dtype)
    return draws
