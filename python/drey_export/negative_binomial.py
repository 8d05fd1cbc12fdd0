"""NumPyro's negative binomial distributions, in forms that keep their digits as they approach the Poisson distribution.

NumPyro's own log probabilities cancel at a large concentration. Beyond about 1e16 they can be far above 0.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import jax
import jax.numpy as jnp
import numpyro.distributions as dist
from jax.scipy.special import betaln, xlog1py
from numpyro.distributions.util import validate_sample


@contextmanager
def stable() -> Iterator[None]:
    """Replaces log_prob within the context. The other parametrisations inherit or call these two."""
    forms = {dist.GammaPoisson: _of_rate, dist.NegativeBinomialLogits: _of_logits}
    originals = {family: family.log_prob for family in forms}
    for family, form in forms.items():
        family.log_prob = validate_sample(form)
    try:
        yield
    finally:
        for family, original in originals.items():
            family.log_prob = original


def _floats(*arrays: Any) -> list[Any]:
    return [jnp.asarray(x, jnp.result_type(float)) for x in arrays]


def _of_rate(self: Any, value: Any) -> Any:
    concentration, rate, count = _floats(self.concentration, self.rate, value)
    coefficient = -betaln(concentration, count + 1) - jnp.log(concentration + count)
    return coefficient - xlog1py(concentration, 1 / rate) - xlog1py(count, rate)


def _of_logits(self: Any, value: Any) -> Any:
    concentration, logits, count = _floats(self.total_count, self.logits, value)
    each = jnp.where(count == 0, 0.0, jax.nn.softplus(-logits))  # which is infinite where all mass is at 0
    # NumPyro's log-gamma functions give this form a finite value at a negative concentration too.
    coefficient = -betaln(concentration, count + 1) - jnp.log(jnp.abs(concentration + count))
    return coefficient - concentration * jax.nn.softplus(logits) - count * each
