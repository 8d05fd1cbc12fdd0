"""The mass matrix in a NumPyro state.

It has the blocks that the NumPyro kernel asks for, cut from drey's own matrix. If that is of low rank, or belongs to a
transport map, the state has what NumPyro's warmup estimates instead: the covariance of a chain's unconstrained draws.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

import jax
import numpy as np

from drey.numpyro import targets

_FIELDS = ("inverse_mass_matrix", "mass_matrix_sqrt", "mass_matrix_sqrt_inv")

# Stan and NumPyro shrink the covariance towards this multiple of the identity, weighted as this number of draws.
_PRIOR_VARIANCE, _PRIOR_DRAWS = 1e-3, 5


def fields(kernel: Any, warmup: int, points: Any, target: targets.Target, own: Any) -> dict[str, Any]:
    """Returns the matrices of an HMCAdaptState, with a leading axis of chains; none for a kernel that has no metric.

    points is a pytree of arrays of the shape chains × draws × …, and own drey's inverse mass matrix, its diagonal or
    None. For HMC on a model, each matrix is a dict of blocks, by tuples of site names.
    """
    if not hasattr(kernel, "_adapt_mass_matrix"):
        return {}
    sites, spans = sorted(target.sizes()), target.spans()
    is_model = isinstance(target, targets.Model)

    def block(names: Sequence[str], dense: bool, given: Any) -> tuple[Any, Any, Any]:
        arrays = [points[name] for name in names] if is_model else jax.tree.leaves(points)
        if own is not None:
            elements = np.array([i for name in names for i in spans[name]], int)
            part = own[elements] if own.ndim == 1 else own[np.ix_(elements, elements)]
            given = part if dense or np.ndim(given) == 2 or part.ndim == 1 else np.diag(part)
        estimated = own is None and kernel._adapt_mass_matrix and warmup > 0
        return _with_roots(_inverse(arrays, dense, given, estimated))

    given = getattr(kernel, "_inverse_mass_matrix", None)
    if not is_model or type(kernel).__name__ == "BarkerMH":
        return dict(zip(_FIELDS, block(sites, bool(kernel._dense_mass), given), strict=True))
    if not isinstance(given, Mapping):
        given = {} if given is None else {tuple(sites): given}
    layout = _blocks(kernel._dense_mass, given, sites)
    blocks = {names: block(names, dense, given.get(names)) for names, dense in layout.items() if names}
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
