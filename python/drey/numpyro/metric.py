"""The mass matrix in a NumPyro state.

drey's own may be of low rank, or belong to a transport map, so the state has what NumPyro's warmup estimates instead:
the covariance of a chain's unconstrained draws. A matrix that was not adapted is the one that was given.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

import jax
import numpy as np

_FIELDS = ("inverse_mass_matrix", "mass_matrix_sqrt", "mass_matrix_sqrt_inv")

# Stan and NumPyro shrink the covariance towards this multiple of the identity, weighted as this number of draws.
_PRIOR_VARIANCE, _PRIOR_DRAWS = 1e-3, 5


def fields(kernel: Any, warmup: int, points: Any, sites: Sequence[str] | None) -> dict[str, Any]:
    """Returns the matrices of an HMCAdaptState, with a leading axis of chains; none for a kernel that has no metric.

    points is a pytree of arrays of the shape chains × draws × …. For a model, sites names its continuous ones, and each
    matrix is a dict of blocks, by tuples of site names.
    """
    if not hasattr(kernel, "_adapt_mass_matrix"):
        return {}
    adapted = kernel._adapt_mass_matrix and warmup > 0
    given = getattr(kernel, "_inverse_mass_matrix", None)
    if sites is None:
        inverse = _inverse(jax.tree.leaves(points), bool(kernel._dense_mass), given, adapted)
        return dict(zip(_FIELDS, _with_roots(inverse), strict=True))
    if given is not None and not isinstance(given, Mapping):
        given = {tuple(sorted(sites)): given}
    blocks = {
        names: _with_roots(_inverse([points[name] for name in names], dense, (given or {}).get(names), adapted))
        for names, dense in _blocks(kernel._dense_mass, given or {}, sites).items()
    }
    return {field: {names: block[i] for names, block in blocks.items()} for i, field in enumerate(_FIELDS)}


def _blocks(dense_mass: Any, given: Mapping[Any, Any], sites: Sequence[str]) -> dict[tuple[str, ...], bool]:
    """Returns the sites of each block, and whether it is dense. The sites that no block names form a diagonal one."""
    dense = [sorted(sites)] if dense_mass is True else dense_mass or []
    blocks = dict.fromkeys(given, False) | {tuple(names): True for names in dense}
    rest = tuple(sorted(set(sites).difference(*blocks)))
    return blocks | {rest: False} if rest else blocks


def _inverse(arrays: Sequence[Any], dense: bool, given: Any, adapted: bool) -> Any:
    """Returns each chain's inverse mass matrix for the elements of some arrays, or its diagonal."""
    draws = np.concatenate([np.reshape(x, (*x.shape[:2], math.prod(x.shape[2:]))) for x in arrays], axis=2)
    chains, n, size = draws.shape
    identity = np.eye(size) if dense else np.ones(size)
    if not adapted or n < 2:
        matrix = identity if given is None else np.asarray(given, float)
        matrix = np.diag(matrix) if matrix.ndim < identity.ndim else matrix
        return np.broadcast_to(matrix, (chains, *matrix.shape))
    centred = draws - draws.mean(axis=1, keepdims=True)
    squares = centred.swapaxes(1, 2) @ centred if dense else np.square(centred).sum(axis=1)
    return (n * squares / (n - 1) + _PRIOR_DRAWS * _PRIOR_VARIANCE * identity) / (n + _PRIOR_DRAWS)


def _with_roots(inverse: Any) -> tuple[Any, Any, Any]:
    """Returns the values of _FIELDS. The root of a dense mass matrix is its lower Cholesky factor."""
    if inverse.ndim == 2:
        return inverse, 1 / np.sqrt(inverse), np.sqrt(inverse)
    root = np.linalg.cholesky(np.linalg.inv(inverse))
    return inverse, root, np.linalg.inv(root)
