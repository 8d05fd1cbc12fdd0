"""The value of a numpyro.param as the one array of reals that a fit optimises.

A tree of arrays, such as the weights of a network, is the vector of its leaves in the order of jax.tree.leaves.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
from numpyro import handlers
from numpyro.distributions import biject_to, constraints
from numpyro.infer import init_to_uniform
from numpyro.infer.util import log_density

from drey_export.errors import ExportError
from drey_export.lowering import needed_by

KEEP_FIXED = 'params="fixed" leaves all of the model\'s parameters at their initial values'


class Fitted:
    """A site of numpyro.param that a fit optimises.

    first is its initial value as one array, and origin that array on unconstrained space.
    """

    def __init__(self, name: str, site: Mapping[str, Any]) -> None:
        self._like = site["value"]
        self.support = site["kwargs"].get("constraint", constraints.real)
        if site.get("_control_flow_done"):  # NumPyro substitutes no values there, and stacks those of the steps
            raise _unfitted(name, "it is inside scan or cond: declare it before that")
        for path, leaf in jax.tree_util.tree_flatten_with_path(self._like)[0]:
            _check_leaf(name, jax.tree_util.keystr(path), leaf)
        leaves = [np.asarray(leaf, jnp.result_type(float)) for leaf in jax.tree.leaves(self._like)]
        self.first = np.concatenate([leaf.ravel() for leaf in leaves]) if is_tree(self._like) else leaves[0]
        if is_tree(self._like) and not _is_elementwise(self.support):
            raise _unfitted(name, "its constraint is for one array, and its value is a tree: declare a param for each")
        try:
            self.bijector = biject_to(self.support)
        except NotImplementedError:
            raise _unfitted(name, f"NumPyro has no transform to its constraint {self.support}: use another") from None
        self.origin = np.asarray(self.bijector.inv(self.first))
        if not np.isfinite(self.origin).all():
            raise ExportError(
                f"the first value of numpyro.param({name!r}) is not within its constraint: give it one that is"
            )

    def value(self, array: Any) -> Any:
        """Returns what the model gets for a constrained array of the shape of first."""
        return unflattened(array, self._like)


def in_density(model: Any, args: Sequence[Any], kwargs: Mapping[str, Any], values: Mapping[str, Any]) -> list[str]:
    """Returns the names of those values of params and mutable states on which a model's density may depend.

    A module whose weights all have priors leaves a param that is empty or, with Equinox, unused.
    """
    names = [name for name, value in values.items() if size(value)]
    in_loops: set[str] = set()

    def density(*given: Any) -> Any:
        started = handlers.substitute(handlers.seed(model, rng_seed=0), substitute_fn=init_to_uniform())
        total, sites = log_density(started, tuple(args), dict(kwargs), dict(zip(names, given, strict=True)))
        in_loops.update(name for name, site in sites.items() if site.get("_control_flow_done"))  # not substituted
        return total

    if not names:
        return []
    try:
        needed = needed_by(jax.make_jaxpr(density)(*(values[name] for name in names)).jaxpr, 0)[1]
    except Exception:  # whatever a model raises that needs concrete values, or JAX for a leaf that is no array
        return names
    owners = [name for name in names for _ in jax.tree.leaves(values[name])]
    used = {name for name, is_needed in zip(owners, needed, strict=True) if is_needed} | in_loops
    return [name for name in names if name in used]


def size(value: Any) -> int:
    """Returns the number of elements."""
    return sum(int(np.size(leaf)) for leaf in jax.tree.leaves(value))


def is_tree(value: Any) -> bool:
    """Reports whether a value is a container, and not one number or array."""
    return not jax.tree_util.all_leaves([value])


def unflattened(array: Any, like: Any) -> Any:
    """Returns the tree with the structure and shapes of like whose elements are in a vector. Other arrays stay."""
    if not is_tree(like):
        return array
    leaves, tree = jax.tree.flatten(like)
    parts, offset = [], 0
    for shape in map(np.shape, leaves):
        parts.append(array[offset : offset + math.prod(shape)].reshape(shape))
        offset += math.prod(shape)
    return jax.tree.unflatten(tree, parts)


def _check_leaf(name: str, path: str, leaf: Any) -> None:
    """Refuses what has no gradient. People write 0 for 0.0, but other integers may be indices, masks or counters."""
    what = f"its leaf {path}" if path else "its value"
    remedy = (
        "to fit it, make it a float; to keep it fixed and fit the rest, as with indices or a mask, "
        "pass it to the model as data or use it as a constant, outside numpyro.param"
    )
    if not isinstance(leaf, (int, float, np.generic, np.ndarray, jax.Array)):
        raise _unfitted(name, f"{what} is a {type(leaf).__name__}: {remedy}")
    dtype = leaf.dtype if hasattr(leaf, "dtype") else np.asarray(leaf).dtype
    is_plain_number = not path and np.ndim(leaf) == 0
    stands_for_float = is_plain_number and jnp.issubdtype(dtype, jnp.integer)
    if not (jnp.issubdtype(dtype, jnp.floating) or stands_for_float):
        raise _unfitted(name, f"{what} holds {dtype}: {remedy}")


def _is_elementwise(support: Any) -> bool:
    return support.event_dim == 0 and all(np.ndim(bound) == 0 for bound in jax.tree.leaves(support))


def _unfitted(name: str, reason: str) -> ExportError:
    return ExportError(f"numpyro.param({name!r}) can't be fitted, because {reason}")
