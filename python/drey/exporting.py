"""Exports a model in Python to a program file, and returns the Origin that predicts with it."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from typing import Any

from drey.errors import InputError, ModelError
from drey.models import _KINDS, NO_GUIDE, LogDensity, _is_of, _name, _require, as_arrays, running, tracing
from drey.origins import Function, Origin

_OF_TABLES = "; an argument is a table, with whose columns JAX does not compute: write table['x'].to_numpy()"


def program(
    model: Any, args: Sequence[Any], kwargs: Mapping[str, Any], labels: Mapping[str, Any], directory: str, **sites: Any
) -> tuple[str, Origin]:
    """Writes a Python model with its arguments as a program file in the directory.

    Returns the file's path, and what predicts with the model. labels are the dims and coords of a NumPyro model's
    sites. sites are drawn, fit_params, guide, gibbs and minibatches of drey_export.numpyro_model.
    """
    pymc = _is_of(model, "pymc") or _is_of(model, "bambi")
    if not (callable(model) or pymc or isinstance(model, LogDensity)):
        raise InputError(f"{type(model).__name__} is no kind of model: {_KINDS}")
    if args and (pymc or isinstance(model, LogDensity)):
        raise InputError(
            "the model has its data already" if pymc else "give the data of a log density by their names: y=y"
        )
    if sites.get("guide") is not None and (pymc or isinstance(model, LogDensity)):
        raise InputError(NO_GUIDE)
    if labels and pymc:
        given = " and ".join(labels)
        raise InputError(f"the model has its {given} already: pymc.Model(coords=…), pymc.Normal(…, dims=…)")
    _require("jax", "numpyro")
    import jax

    import drey_export

    path = os.path.join(directory, "model.drey")
    with tracing() if pymc else running():
        args, kwargs = jax.tree.map(_native, (tuple(args), dict(kwargs)))
        try:
            try:
                return path, _export(model, (args, kwargs), labels, path, sites)
            except drey_export.ExportError:
                arrays = _widened(as_arrays(args, kwargs) or (args, kwargs)) or as_arrays(args, kwargs)
                if arrays is None:
                    raise
                return path, _export(model, arrays, labels, path, sites)
        except drey_export.ExportError as e:
            table = any(hasattr(x, "columns") for x in (*args, *kwargs.values()))
            raise ModelError(f"{e}{_OF_TABLES if table else ''}") from None


def _export(
    model: Any,
    arguments: tuple[Sequence[Any], Mapping[str, Any]],
    labels: Mapping[str, Any],
    path: str,
    sites: Mapping[str, Any],
) -> Origin:
    """Writes the program file of a Python model; returns what predicts with it."""
    import drey_export

    args, kwargs = arguments
    if _is_of(model, "bambi"):
        from drey.origins import bambi

        return bambi.write(model, path, _name(model))
    if _is_of(model, "pymc"):
        from drey.origins.pymc import PyMC

        origin = PyMC(model)
        origin.write(path, name=_name(model), drawn=sites.get("drawn", ()))
        return origin
    if isinstance(model, LogDensity):
        drey_export.log_density(
            model.fn,
            model.parameters,
            dict(kwargs) or None,
            path,
            deterministic=model.deterministic,
            name=_name(model),
            forward_mode_differentiation=None,
            **model.labels,
        )
        return Function(model, kwargs)
    from drey.origins.numpyro import NumPyro

    fixed = drey_export.numpyro_model(
        model, tuple(args), dict(kwargs), path, name=_name(model), forward_mode_differentiation=None, **sites, **labels
    )
    return NumPyro(model, args, kwargs, fixed, sites.get("guide"))


def _widened(arguments: Any) -> Any:
    """Returns arguments with float64 for float32, None if they have none or x64 is off.

    A loop can't carry a mixture of the two.
    """
    import jax

    def single(x: Any) -> bool:
        return bool(getattr(x, "dtype", None) == "float32" and hasattr(x, "astype"))

    if not (jax.config.jax_enable_x64 and any(map(single, jax.tree.leaves(arguments)))):
        return None
    return jax.tree.map(lambda x: x.astype("float64") if single(x) else x, arguments)


def _native(x: Any) -> Any:
    """Returns an array with another byte order than this machine's in that, all else as it is."""
    import numpy as np

    dtype = getattr(x, "dtype", None)
    return x.astype(dtype.newbyteorder("=")) if isinstance(dtype, np.dtype) and not dtype.isnative else x
