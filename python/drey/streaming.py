"""NumPyro and PyMC models whose rows drey streams from files: sample(model, …, data=PATH).

The model's longest arrays are example rows. The columns of the same names in the files replace them.
"""

from __future__ import annotations

import math
import os
import tempfile
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from drey import models, process, tables
from drey.errors import InputError, ModelError
from drey.origins import Origin

Export = Callable[[Sequence[Any], Mapping[str, Any], str], tuple[str, Origin]]
"""exporting.program, given the model's arguments and a directory."""

_Second = tuple[str, list[str], dict[str, str], Callable[[], str]]
"""The second export, as the arguments of drey_export.rows.generalise after the path."""

_SPARE_BYTES, _BYTES_PER_VALUE = 300_000_000, 300
"""Resource bounds: the memory for trying a file, which may be text and have other columns. A larger one is not read."""


def is_source(data: Any) -> bool:
    """Reports whether the option data names rows to stream."""
    return isinstance(data, (str, os.PathLike)) or tables.is_table(data)


def has_same_shapes(options: Mapping[str, Any], path: str) -> bool:
    """Reports whether the option data can replace the data of a program file as it is, so that no row is streamed."""
    from drey.results import program

    data = options["data"]
    if options.get("stream_rows") in ("yes", True) or tables.is_lazy(data):  # a query may not be read twice
        return False
    shapes = [column["shape"] for column in program.read(path)["columns"]]
    if tables.is_table(data):
        return len(data) == max((shape[0] for shape in shapes if shape), default=None)
    if not (os.path.isfile(data) or os.path.isdir(data)) and os.path.exists(data):  # nor may a pipe
        return False
    memory = _SPARE_BYTES + _BYTES_PER_VALUE * sum(math.prod(shape) for shape in shapes)
    reading = [f"--{name}={options[name]}" for name in ("sheet", "decimal") if options.get(name)]
    if options.get("allow_unmarked_stream"):
        reading.append("--allow-unmarked-stream")
    return process.run(["check", path, f"--data={os.fspath(data)}", f"--memory={memory}", *reading]).status == 0


def generalise(model: Any, args: Sequence[Any], kwargs: Mapping[str, Any], path: str, export: Export) -> None:
    """Makes a model's program file valid for any number of rows."""
    from drey_export import ExportError, rows

    with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
        try:
            if models._is_of(model, "pymc"):
                rows.generalise(path, *_of_pymc(model, export, scratch))
            elif callable(model):
                rows.generalise(path, *_of_numpyro(model, args, kwargs, export, scratch))
            else:
                raise InputError("data=PATH needs a model of NumPyro or PyMC, a Stan program or a formula")
        except (ExportError, ModelError) as e:
            raise ModelError(f"the model's rows can't be streamed from files: {e}") from None


def _more_rows(arrays: Mapping[str, Any], what: str) -> dict[str, Any]:
    """Returns the longest arrays, repeated to the length of the second export."""
    import numpy as np

    from drey_export import rows

    lengths = {name: len(x) for name, x in arrays.items() if np.ndim(x) > 0}
    count = max(lengths.values(), default=0)
    if count < 2:
        raise InputError(f"data=PATH replaces {what} by the columns of the same names: give it at least 2 example rows")
    repeated = np.arange(rows.other_count(count)) % count
    return {name: arrays[name][repeated] for name, n in lengths.items() if n == count}


def _of_numpyro(model: Any, args: Sequence[Any], kwargs: Mapping[str, Any], export: Export, directory: str) -> _Second:
    """Exports a NumPyro model with more rows in its array arguments."""
    import jax
    from numpyro import handlers, infer

    from drey_export import rowlines
    from drey_export.arguments import names_of
    from drey_export.errors import place
    from drey_export.messengers import Places

    names = names_of(model, len(args))
    given = dict(zip(names, args, strict=True)) | dict(kwargs)
    more = _more_rows({k: x for k, x in given.items() if hasattr(x, "dtype")}, "the model's array arguments")

    def arguments(columns: Mapping[str, Any]) -> tuple[list[Any], dict[str, Any]]:
        values = given | dict(columns)
        return [values[k] for k in names], {k: values[k] for k in kwargs}

    places = Places(model)
    sites: list[str] = []

    def trace(columns: Mapping[str, Any]) -> None:
        positional, named = arguments(columns)
        started = handlers.substitute(handlers.seed(places, rng_seed=0), substitute_fn=infer.init_to_uniform())
        sites.extend(handlers.trace(started).get_trace(*positional, **named))

    def locate() -> str:
        example = {name: given[name] for name in more}
        try:
            with models.tracing():
                first, second = (jax.make_jaxpr(trace)(columns) for columns in (example, more))
        except TypeError:  # the model has a loop that works only with 32 bits
            return ""
        return str(rowlines.first_difference(first, second, len(next(iter(example.values())))))

    try:
        with models.running():
            jax.eval_shape(trace, more)
    except (jax.errors.JAXTypeError, jax.errors.JAXIndexError) as e:
        raise ModelError(f"it needs their values{place(e)}: use jax.numpy, and pass sizes as arguments") from e
    except (TypeError, ValueError, AssertionError) as e:
        raise ModelError(f"it fails with another number of rows{place(e)}: take that from len(y). {e}") from e
    return export(*arguments(more), directory)[0], list(more), {k: places.of(k) for k in sites}, locate


def _of_pymc(model: Any, export: Export, directory: str) -> _Second:
    """Exports a PyMC model with more rows in its pymc.Data."""
    from drey.origins.pymc import PyMC
    from drey_export.pymc import _place

    origin = PyMC(model)
    more = _more_rows(origin._data, "the model's pymc.Data")
    with origin._having(more, {}):
        other, _ = export((), {}, directory)
    return other, list(more), {name: _place(v)[2:-1] for name, v in model.named_vars.items()}, lambda: ""
