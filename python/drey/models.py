"""What can be sampled: a model of the program by its name, a program file, or a model in Python, which is exported to one."""

from __future__ import annotations

import importlib
import os
import sys
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from decimal import Decimal
from typing import Any

from drey.blackbox import BlackBox, Evaluator
from drey.errors import InputError, ModelError, OptionError
from drey.files import number
from drey.flags import FILE_OPTIONS, Options


_KINDS = "want the name of one of drey's own, the path of a .drey file, a model of NumPyro, PyMC or bambi, a drey.LogDensity or a drey.BlackBox"


NO_GUIDE = 'a guide of NumPyro needs a model of NumPyro: for others, give an autoguide\'s class or a word such as "normal"'


class LogDensity:
    """A log density in JAX, for sample and submit, whose keywords are then its data.

    f(values), or f(values, data) where there are data, takes dicts of arrays and returns the log density, a scalar. parameters maps the
    name of each to its shape, or to (shape, constraint): 'real', 'positive', 'unit_interval', 'simplex', …, or a pair (low, high) with None
    for an open side. f gets constrained values; the Jacobians of transforms are added. deterministic, a function of the same arguments,
    returns a dict of further values to store. dims names the dimensions of parameters, coords the elements of dimensions, as in ArviZ.
    """

    def __init__(
        self,
        f: Callable[..., Any],
        parameters: Mapping[str, Any],
        *,
        deterministic: Callable[..., Mapping[str, Any]] | None = None,
        dims: Mapping[str, Sequence[str]] | None = None,
        coords: Mapping[str, Sequence[Any]] | None = None,
    ) -> None:
        self.fn, self.parameters, self.deterministic = f, dict(parameters), deterministic
        self.labels = {"dims": dims, "coords": coords}


def named(model: Any) -> bool:
    """Reports whether a model is one that the program finds by itself."""
    return isinstance(model, (str, os.PathLike))


def whole_plates(model: Any) -> Any:
    """Returns a NumPyro model within drey.subsampling.WholePlates, or None for any other kind of model."""
    if not callable(model) or _is_of(model, "pymc") or _is_of(model, "bambi"):
        return None
    _require("jax", "numpyro")
    from drey.subsampling import WholePlates

    return WholePlates(model)


def drawn(options: Mapping[str, Any]) -> list[str]:
    """Returns the sites that options have chains draw: the z of kernel="gibbs(nuts: *, discrete: z)", or of gibbs="discrete: z"."""
    kernel = str(options.get("kernel") or "")
    blocks = kernel.partition("(")[2].rpartition(")")[0] if kernel.startswith("gibbs") else str(options.get("gibbs") or "")
    names, word = [], ""
    for part in blocks.split(","):
        before, colon, sites = part.partition(":")
        word, sites = (before.strip(), sites) if colon else (word, part)
        names += [name for name in sites.split() if word == "discrete" and name != "*"]  # the program says what is wrong with that
    return names


def black_box(model: BlackBox, args: Sequence[Any], kwargs: Mapping[str, Any], directory: str) -> tuple[str, Evaluator]:
    """Writes the program file of a black box in the directory; returns its path, and what answers the program while it samples."""
    _require("jax", "numpyro")
    from drey_export import ExportError, density

    path = os.path.join(directory, "model.drey")
    with tracing():
        try:
            shapes = density.black_box(model.parameters, path, name=_name(model), **model.labels)
        except ExportError as e:
            raise ModelError(str(e)) from None
    return path, Evaluator(model, args, kwargs, shapes)


def _require(*modules: str) -> None:
    """Imports what a model in Python needs, or says what to install, or why it can't be imported."""
    for module in modules:
        try:
            importlib.import_module(module)
        except ModuleNotFoundError as e:
            if e.name != module:
                raise ModelError(f"import {module} fails: {e}") from e
            raise ModelError("a model in Python needs JAX and NumPyro: pip install jax numpyro") from None
        except Exception as e:  # whatever one raises whose own packages are of other versions than it expects
            raise ModelError(f"import {module} fails: {type(e).__name__}: {e}") from e


@contextmanager
def running() -> Iterator[None]:
    """Within it a NumPyro model may run in Python, on the CPU. JAX keeps the user's x64 mode, on which its random numbers depend."""
    from drey_export import array_cache, host

    with _tracing, host.on_cpu(), array_cache.bypassed():
        yield


@contextmanager
def tracing() -> Iterator[None]:
    """Within it a model may run in Python, with numbers of 64 bits, as PyMC has them."""
    from drey_export.widening import x64

    with running(), x64():
        yield


def as_arrays(args: Sequence[Any], kwargs: Mapping[str, Any]) -> tuple[tuple[Any, ...], dict[str, Any]] | None:
    """Returns arguments with NumPy arrays for what JAX does not compute with, None if there is nothing such."""
    new = tuple(map(_arrays, args)), {k: _arrays(x) for k, x in kwargs.items()}
    return None if all(x is y for x, y in zip((*args, *kwargs.values()), (*new[0], *new[1].values()), strict=True)) else new


_tracing = threading.RLock()
"""Held while a model runs in Python: NumPyro's handlers are those of all threads, so that models of two would have each other's sites."""


def _arrays(argument: Any) -> Any:
    """Returns an argument with NumPy arrays for what JAX does not compute with: columns of tables, and lists of numbers.

    Only a model that fails with these gets arrays: others may use what pandas has besides.
    """
    import jax
    import numpy as np

    def column(x: Any) -> bool:
        return hasattr(x, "to_numpy") and not hasattr(x, "columns") or isinstance(x, np.ndarray) and x.dtype == object

    def numbers(x: Any) -> bool:
        return isinstance(x, (list, tuple)) and len(x) > 0 and all(isinstance(v, (bool, int, float, Decimal, np.number, np.bool_)) for v in x)

    def array(x: Any) -> Any:
        if numbers(x):
            return np.array([number(v) if isinstance(v, Decimal) else v for v in x])
        if not column(x):
            return x
        values = x if isinstance(x, np.ndarray) else x.to_numpy()
        if values.dtype == object and values.size and all(isinstance(v, Decimal) for v in values.flat):
            return np.array([number(v) for v in values.flat]).reshape(values.shape)
        try:  # what pandas has with missing values
            return values.astype(float) if values.dtype == object else values
        except (TypeError, ValueError):
            return values

    leaves, tree = jax.tree.flatten(argument, is_leaf=lambda x: column(x) or numbers(x))
    new = [array(x) for x in leaves]
    return argument if all(x is y for x, y in zip(leaves, new, strict=True)) else jax.tree.unflatten(tree, new)


LABELS = ("dims", "coords")
"""Options that say what the dimensions of a NumPyro model's sites, and their elements, are called; a parameter of that name is the model's."""


_YIELDING = ("key", "detach", "pause_after", "max_wait")
"""Options that yield to a model's parameter of the same name, which released versions passed to the model."""


def divide(model: Any, args: Sequence[Any], keywords: Mapping[str, Any], options: Options) -> tuple[dict[str, Any], dict[str, Any]]:
    """Divides keywords into a Python model's arguments and drey's options.

    Those that the model has a parameter for are the model's, all others are options. What could be either is refused, unless
    the model's value is among args.
    """
    free, takes_any = parameters(model, len(args))
    data, rest = {}, {}
    for name, value in keywords.items():
        ours = name in options.names and name not in FILE_OPTIONS
        if name in _YIELDING and (name in free or takes_any and not isinstance(value, (str, bool))):
            ours = False
        if name in free and ours:
            raise OptionError(
                f"{name!r} is a parameter of the model and an option of drey: give the model's by its position, then the keyword is drey's"
            )
        if name in free or takes_any and not ours:
            data[name] = value
        elif ours or name in LABELS:
            rest[name] = value
        else:
            raise options.unknown(name, free)
    return data, rest


def parameters(model: Any, given: int) -> tuple[list[str], bool]:
    """Returns the parameters that a model has beside the first few, and whether it takes any keyword."""
    if isinstance(model, LogDensity):
        return [], True
    import inspect  # which takes as long as all of this package

    try:
        parameters = list(inspect.signature(_function(model)).parameters.values())
    except (TypeError, ValueError):  # no function, or one without a signature
        return [], False
    by_position = [p for p in parameters if p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD)]
    free = [p.name for p in by_position[given:] if p.kind is not p.POSITIONAL_ONLY]
    free += [p.name for p in parameters if p.kind is p.KEYWORD_ONLY]
    return free, any(p.kind is p.VAR_KEYWORD for p in parameters)


def _is_of(model: Any, package: str) -> bool:
    """Reports whether it is a pymc.Model or a bambi.Model, without an import of these, which takes seconds."""
    return any(c.__name__ == "Model" and c.__module__.partition(".")[0] == package for c in type(model).__mro__)


def current() -> Any:
    """Returns the pymc.Model within whose context the caller is."""
    pymc = sys.modules.get("pymc")
    try:
        return pymc.modelcontext(None)  # type: ignore[union-attr]
    except (AttributeError, TypeError):
        raise InputError(f"which model? {_KINDS}, or call this within the context of a PyMC model (with model:)") from None


def _function(model: Any) -> Any:
    """Returns the function within NumPyro's handlers or a LogDensity."""
    while getattr(model, "fn", None) is not None:
        model = model.fn
    return model


def _name(model: Any) -> str:
    """Returns a name for the run: that of the function, without what a file's name may not have, such as <lambda>."""
    name = getattr(_function(model), "__name__", "") or getattr(model, "name", "")
    return "".join(c for c in name if c.isascii() and (c.isalnum() or c in "._-")).lstrip("._-")[:64] or "model"
