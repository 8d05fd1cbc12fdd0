"""Keeps JAX off the GPU while drey exports or checks a model.

JAX starts all its backends at its first computation, even one for the CPU, and its GPU backend then takes three
quarters of the memory that drey's sampler needs. So a backend that starts here allocates on demand, and drey's own
computations go to the CPU. The user's default device, platforms and environment stay as they were.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any

import jax

_PREALLOCATE = "XLA_PYTHON_CLIENT_PREALLOCATE"


@contextmanager
def on_demand() -> Iterator[None]:
    """A backend that starts within it does not preallocate, unless the user has chosen that."""
    if _PREALLOCATE in os.environ:
        yield
        return
    os.environ[_PREALLOCATE] = "false"
    try:
        yield
    finally:
        os.environ.pop(_PREALLOCATE, None)


@cache
def _start_backends() -> None:
    """Starts JAX's backends, unless they have started."""
    with on_demand():
        jax.devices()


def _cpu() -> Any:
    """Returns JAX's CPU device, or None if JAX_PLATFORMS leaves it out."""
    _start_backends()
    try:
        return jax.local_devices(backend="cpu")[0]
    except RuntimeError:
        return None


def platform() -> str:
    """Returns the platform that JAX computes on within on_cpu."""
    return jax.default_backend() if _cpu() is None else "cpu"


@contextmanager
def on_cpu() -> Iterator[None]:
    """Within it, this thread's computations run on the CPU, except on arrays that are committed to a device."""
    cpu = _cpu()
    if cpu is None or cpu == jax.local_devices()[0]:  # a default device is part of the key of JAX's caches
        yield
        return
    with jax.default_device(cpu):
        yield
