"""NumPyro's CirculantNormal without complex numbers: its Fourier transforms become products with a real matrix."""

from __future__ import annotations

import functools
import math
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import jax.numpy as jnp
import numpy as np
import numpyro.distributions as dist
from numpyro.distributions import constraints, transforms

MAX_SIZE = 2048
"""The largest event size. The matrix is stored in the program file, and has 32 MiB at this size."""


@contextmanager
def in_real_numbers() -> Iterator[None]:
    """Makes each CirculantNormal that is created within the context use the matrix, unless it is too large."""
    original = dist.CirculantNormal.__init__

    @functools.wraps(original)
    def init(self: Any, loc: Any, covariance_row: Any = None, covariance_rfft: Any = None, **options: Any) -> None:
        n = jnp.shape(loc)[-1] if jnp.ndim(loc) else 0
        if not 0 < n <= MAX_SIZE or (covariance_row is None) == (covariance_rfft is None):
            original(self, loc, covariance_row, covariance_rfft, **options)
            return
        if covariance_row is not None:
            covariance_rfft = _packed_rfft(covariance_row)[..., : n // 2 + 1]
        original(self, loc, None, covariance_rfft, **options)
        if covariance_row is not None:
            self.covariance_row = jnp.reshape(jnp.asarray(covariance_row), (*self.covariance_rfft.shape[:-1], n))
        self.transforms = [_PackedInverseRfft(), self.transforms[-1]]  # the last one adds loc

    dist.CirculantNormal.__init__ = init
    try:
        yield
    finally:
        dist.CirculantNormal.__init__ = original
        _basis.cache_clear()


@functools.cache
def _basis(n: int, dtype: Any) -> Any:
    """Returns the matrix whose rows give the real parts of rfft, and then the imaginary parts that are not always 0."""
    angles = 2 * np.pi / n * (np.outer(np.arange(n // 2 + 1), np.arange(n)) % n)
    return np.concatenate([np.cos(angles), -np.sin(angles[1 : (n + 1) // 2])]).astype(dtype)


def _packed_rfft(x: Any) -> Any:
    x = jnp.asarray(x, jnp.result_type(float))
    return jnp.einsum("kj,...j->...k", _basis(x.shape[-1], x.dtype), x, precision="highest")


class _PackedInverseRfft(transforms.ParameterFreeTransform):
    """NumPyro's PackRealFastFourierCoefficientsTransform followed by the inverse of RealFastFourierTransform."""

    domain = codomain = constraints.real_vector

    def __call__(self, x: Any) -> Any:
        n = x.shape[-1]
        squared_norms = np.full(n, n / 2, x.dtype)  # of the rows, which are orthogonal
        squared_norms[[0, n // 2 if n % 2 == 0 else 0]] = n
        return jnp.einsum("kj,...k->...j", _basis(n, x.dtype), x / squared_norms, precision="highest")

    def _inverse(self, y: Any) -> Any:
        return _packed_rfft(y)

    def log_abs_det_jacobian(self, x: Any, y: Any, intermediates: Any = None) -> Any:
        n = x.shape[-1]
        return jnp.full(x.shape[:-1], (n - 1) // 2 * math.log(2) - n / 2 * math.log(n), x.dtype)
