"""What the benchmark's NumPyro models and their simulations share."""

from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
import numpyro
import numpyro.distributions as dist
from numpy.random import Generator
from numpyro import sample

LEAST_COUNT = 4  # of rows or levels, at any size


class Model(NamedTuple):
    function: Callable[..., None]
    data: dict[str, Any]  # its keyword arguments


def scaled(size: float, count: int) -> int:
    return max(LEAST_COUNT, round(size * count))


def bernoulli(rng: Generator, logits: Any) -> Any:
    return (rng.logistic(size=logits.shape) < logits).astype(np.int32)


def vector(name: str, length: int, scale: float = 1.0) -> Any:
    return sample(name, dist.Normal(0, scale).expand([length]).to_event(1))


def effects(name: str, levels: int) -> Any:
    """Samples non-centred normal effects with an unknown scale."""
    return sample("sd_" + name, dist.HalfNormal(1)) * vector("z_" + name, levels)


def observe(distribution: Any, y: Any) -> None:
    with numpyro.plate("rows", y.shape[0]):
        sample("y", distribution, obs=y)
