"""Traces some of JAX's special functions again in float64, for a program that is being widened.

JAX 0.12 has an algorithm for each dtype in these. That of float32 clamps its argument where the result would leave
float32, so in 64 bits it gives finite, wrong numbers: gamma above 36, or ndtr below -14. The functions are private. A
JAX without them has one algorithm for both dtypes, or fails tests/test_limits.py.
"""

from __future__ import annotations

import functools
import sys
from typing import Any

import jax
import numpy as np

# Elementwise functions with a custom_jvp, and those that their derivatives call, by module.
_FUNCTIONS = {
    "jax._src.lax.erf": ("_ndtr", "exp_neg_half_sq"),
    "jax._src.scipy.gamma": ("gamma_real",),
    "jax._src.scipy.special": ("_erfcinv", "_erfcinv_grad", "_erfcx", "_erfcx_grad", "_ndtri", "_ndtri_grad"),
}


def in_double(eqn: Any, program: Any) -> Any:
    """Returns the float64 version of a jaxpr that an equation calls, or None if it is none of these. x64 must be on."""
    if eqn.primitive.name != "custom_jvp_call":
        return None
    types = {(v.aval.shape, v.aval.dtype) for v in (*eqn.invars, *eqn.outvars)}
    shape, dtype = types.pop()
    if types or dtype != np.float32:
        return None
    source = getattr(program, "jaxpr", program).debug_info.func_src_info or ""
    for name, functions in _FUNCTIONS.items():
        module = sys.modules.get(name)
        for function in functions:
            if module and source.startswith(f"{function} at {module.__file__}:"):
                return _traced(getattr(module, function), shape, len(eqn.invars))
    return None


@functools.lru_cache  # JAX lowers a function once if all its calls share the jaxpr
def _traced(function: Any, shape: tuple[int, ...], count: int) -> Any:
    return jax.make_jaxpr(function)(*[jax.ShapeDtypeStruct(shape, "float64")] * count)
