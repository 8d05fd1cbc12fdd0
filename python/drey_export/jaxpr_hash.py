"""Hashes jaxprs with their constants. Their text would not do, since it omits and abbreviates constants."""

from __future__ import annotations

import functools
import hashlib
import os
from collections.abc import Sequence
from typing import Any

import jax
import numpyro
from jax.extend.core import Literal

from drey_export import reuse

_LIBRARIES = tuple(os.path.dirname(package.__file__ or "") + os.sep for package in (jax, numpyro))


def of(*programs: Any) -> bytes:
    """Returns a hash of closed jaxprs. Raises TypeError if they have Python code that a hash can't see."""
    return _digest(_Hasher().describe(programs))


def without_constants(closed: Any) -> bytes:
    """Is like of, but leaves out the values of the jaxpr's own constants. Those of the jaxprs that it calls count."""
    return _Hasher().of_jaxpr(closed.jaxpr, ())


class _Hasher:
    def __init__(self) -> None:
        self._done: dict[int, bytes] = {}  # JAX's own functions share their jaxprs among calls

    def describe(self, x: Any) -> Any:
        """Returns strings, bytes or lists of these for a jaxpr, or for a parameter or constant of one."""
        if isinstance(x, (tuple, list)):
            return [self.describe(element) for element in x]
        if hasattr(x, "eqns"):
            if id(x) not in self._done:
                self._done[id(x)] = self.of_jaxpr(getattr(x, "jaxpr", x), getattr(x, "consts", ()))
            return self._done[id(x)]
        if hasattr(x, "dtype") and hasattr(x, "__array__") and not isinstance(x, type):
            is_key = jax.dtypes.issubdtype(x.dtype, jax.dtypes.prng_key)
            return reuse.digest(jax.random.key_data(x) if is_key else x)
        return repr(x)

    def of_jaxpr(self, jaxpr: Any, consts: Sequence[Any]) -> bytes:
        """Returns the hash of a jaxpr with these values of its constants."""
        numbers: dict[Any, int] = {}

        def named(variables: Sequence[Any]) -> list[Any]:
            return [
                (
                    self.describe(v.val) if isinstance(v, Literal) else numbers.setdefault(v, len(numbers)),
                    _type_name(v.aval.dtype, v.aval.shape, v.aval.weak_type),
                )
                for v in variables
            ]

        parts = [named([*jaxpr.constvars, *jaxpr.invars]), self.describe(list(consts))]
        for eqn in jaxpr.eqns:
            parameters = [(name, self.describe(x)) for name, x in _parameters(eqn)]
            parts.append([eqn.primitive.name, named(eqn.invars), named(eqn.outvars), parameters])
        return _digest([parts, named(jaxpr.outvars)])


def _parameters(eqn: Any) -> list[tuple[str, Any]]:
    """Returns an equation's parameters. A custom derivative is Python code, so it must be a library's."""
    if not eqn.primitive.name.startswith(("custom_jvp", "custom_vjp")):
        return sorted(eqn.params.items())
    programs = [(name, x) for name, x in sorted(eqn.params.items()) if hasattr(x, "eqns")]
    source = getattr(programs[0][1], "jaxpr", programs[0][1]).debug_info.func_src_info
    if not source.partition(" at ")[2].startswith(_LIBRARIES):
        raise TypeError(f"{source} has a custom derivative")
    return programs


@functools.lru_cache(1024)  # formatting a dtype takes longer than all else in a hash
def _type_name(*parts: Any) -> str:
    return repr(parts)


def _digest(description: Any) -> bytes:
    return hashlib.sha256(repr(description).encode()).digest()
