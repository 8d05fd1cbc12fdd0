"""The options of drey that correspond to a NumPyro kernel. NumPyro keeps a kernel's settings in private attributes."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from typing import Any

import numpy as np

from drey.errors import InputError

# For NUTS, drey chooses, and may fit a transport map first.
_KERNELS = {"NUTS": None, "HMC": "hmc", "BarkerMH": "barker", "SA": "sa", "AIES": "aies", "ESS": "ess"}

_DISCRETE = ("DiscreteHMCGibbs", "MixedHMC")

_WRAPPERS = (*_DISCRETE, "HMCGibbs", "HMCECS")

# A kernel with NumPyro's default gets drey's, which depends on the mass matrix and rises after divergences.
_DEFAULT_TARGET = {"NUTS": 0.8, "HMC": 0.8, "BarkerMH": 0.4}

_DEFAULT_DEPTH = 10


def _kind(kernel: Any) -> str:
    """Returns the name of a kernel's class, or refuses it. A subclass may sample anything, so it is refused too."""
    kind = type(kernel).__name__
    if type(kernel).__module__.startswith("numpyro.") and kind in (*_KERNELS, *_WRAPPERS):
        return kind
    raise InputError(f"drey has no equivalent of the kernel {kind}: use one of {', '.join((*_KERNELS, *_WRAPPERS))}")


def continuous(kernel: Any) -> Any:
    """Returns the kernel that updates the continuous sites."""
    return continuous(kernel.inner_kernel) if _kind(kernel) in _WRAPPERS else kernel


def samples_discrete(kernel: Any) -> bool:
    """Reports whether a kernel samples discrete sites instead of marginalising them."""
    return _kind(kernel) in _DISCRETE


def subsamples(kernel: Any) -> bool:
    """Reports whether a kernel is HMCECS."""
    return _kind(kernel) == "HMCECS"


def gibbs(kernel: Any) -> tuple[Any, list[str]] | None:
    """Returns the function and the sites of HMCGibbs, or None for other kernels."""
    return (kernel._gibbs_fn, list(kernel._gibbs_sites)) if _kind(kernel) == "HMCGibbs" else None


def model(kernel: Any) -> Any:
    """Returns the user's model, without the wrappers of NumPyro's Gibbs kernels; None for a potential energy."""
    found = getattr(kernel, "_model", None) or continuous(kernel).model
    while getattr(getattr(found, "func", None), "__name__", "") in ("_wrap_model", "_wrap_gibbs_state"):
        found = found.args[0]
    return found


def subsampling_options(kernel: Any) -> dict[str, Any]:
    """Returns the options that HMCECS adds to its inner kernel's. drey finds the centre of the expansion itself."""
    inner, proxy = continuous(kernel), kernel._proxy
    out = {"kernel": "hmcecs", "inner": _kind(inner).lower(), "blocks": int(kernel._num_blocks)}
    if out["inner"] == "hmc" and inner._num_steps is not None:
        if inner._trajectory_length is None:
            raise InputError("HMCECS: drey's inner HMC needs a trajectory_length, not only num_steps")
        out |= {"leapfrog_steps": None, "trajectory_length": float(inner._trajectory_length)}
    if inner._adapt_mass_matrix and inner._dense_mass is True:
        out["metric"] = "dense"
    if proxy is None:
        return out
    if not getattr(proxy, "__qualname__", "").startswith("taylor_proxy.") or not proxy.__module__.startswith("numpyro"):
        raise InputError("HMCECS: drey has no equivalent of this proxy: use HMCECS.taylor_proxy")
    degree = inspect.getclosurevars(proxy).nonlocals["degree"]
    if degree not in (1, 2):
        raise InputError(f"HMCECS.taylor_proxy: the degree is {degree}, want 1 or 2")
    return out | {"proxy": f"taylor{degree}"}


def options(kernel: Any, warmup: int) -> dict[str, Any]:
    """Returns the options for a kernel, apart from its initial values and mass matrix."""
    inner = continuous(kernel)
    kind = _kind(inner)
    out: dict[str, Any] = {"kernel": "mixedhmc" if _kind(kernel) == "MixedHMC" else _KERNELS[kind]}
    if kind not in _DEFAULT_TARGET:
        return out
    if inner._target_accept_prob != _DEFAULT_TARGET[kind]:
        out["target_accept"] = float(inner._target_accept_prob)
    if not inner._adapt_step_size or warmup == 0:
        out["step_size"] = float(inner._step_size)
    if not inner._adapt_mass_matrix:
        out["metric"] = "unit"
    elif inner._dense_mass is True:
        out["metric"] = "dense-grad" if out["kernel"] in (None, "barker") else "dense"
    if kind == "NUTS" and (depth := int(np.ravel(inner._max_tree_depth)[-1])) != _DEFAULT_DEPTH:
        out["max_tree_depth"] = depth  # of a pair, the one after warmup
    return out | _trajectory(inner, mixed=out["kernel"] == "mixedhmc") if kind == "HMC" else out


def _trajectory(hmc: Any, mixed: bool) -> dict[str, Any]:
    """Returns the options for the length of an HMC trajectory. MixedHMC does not read num_steps."""
    steps, length = hmc._num_steps, hmc._trajectory_length
    if steps is None or mixed:
        return {"trajectory_length": float(steps * hmc._step_size if length is None else length)}
    # Given both, NumPyro divides the length into that many steps, whatever the step size. It has a length by default.
    return {"leapfrog_steps": int(steps)} | ({} if length is None else {"step_size": float(length) / int(steps)})


def inverse_mass_matrix(given: Any, sizes: Mapping[str, int]) -> dict[str, Any] | None:
    """Returns the option of that name. sizes has the continuous latent sites' numbers of unconstrained elements."""
    if given is None:
        return None
    blocks = given if isinstance(given, Mapping) else {tuple(sorted(sizes)): given}
    matrices = [np.asarray(block, float) for block in blocks.values()]
    for names, matrix in zip(blocks, matrices, strict=True):
        size = sum(sizes.get(name, 0) for name in names)
        if not set(names) <= set(sizes) or matrix.shape not in ((size,), (size, size)):
            raise InputError(f"inverse_mass_matrix: the shape {matrix.shape} does not fit the sites {names}")
    sites = [name for names in blocks for name in names]
    if all(matrix.ndim == 1 for matrix in matrices):
        parts = np.split(np.concatenate(matrices), np.cumsum([sizes[name] for name in sites])[:-1])
        return {name: part for name, part in zip(sites, parts, strict=True) if part.size}
    dense, at = np.zeros((sum(map(len, matrices)),) * 2), 0
    for matrix in matrices:
        dense[at : at + len(matrix), at : at + len(matrix)] = matrix if matrix.ndim == 2 else np.diag(matrix)
        at += len(matrix)
    return {"sites": [name for name in sites if sizes[name]], "dense": (dense + dense.T) / 2}
