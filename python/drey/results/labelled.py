"""Gives groups to xarray and ArviZ. Both are imported when somebody wants them: ArviZ takes longer than most runs."""

from __future__ import annotations

import functools
import importlib
import sys
import traceback
from collections.abc import Callable, Mapping
from typing import Any

from drey.errors import Error
from drey.results.groups import DRAWN, Group


@functools.cache
def available() -> bool:
    """Reports whether xarray is installed, which ArviZ brings."""
    from importlib import util

    return util.find_spec("xarray") is not None


@functools.cache
def arviz_0() -> bool:
    """Reports whether the ArviZ that is installed is one before 1.0, which has a type of its own."""
    from importlib import metadata

    try:
        return metadata.version("arviz").startswith("0.")
    except metadata.PackageNotFoundError:
        return False


def wanted() -> type | None:
    """Returns the type that ArviZ expects results to have, if it, or else xarray, has been imported."""
    module, name = ("arviz", "InferenceData") if arviz_0() else ("xarray", "DataTree")
    found = getattr(sys.modules.get(module), name, None)
    return found if isinstance(found, type) else None


def dataset(group: Group, attributes: Mapping[str, Any], note: Callable[[str], None] = lambda _: None) -> Any:
    """Returns a group as an xarray.Dataset. note is told of names that xarray can't have, which are changed as `drey export` does."""
    import numpy as np
    import xarray as xr

    lengths = {dim: n for name, x in group.arrays.items() for dim, n in zip(group.dims[name], x.shape, strict=True)}
    coords = {dim: _typed(group.coords[dim], group.types.get(dim)) if dim in group.coords else np.arange(n) for dim, n in lengths.items()}
    taken = {*DRAWN, *lengths, *group.arrays}

    def renamed(what: str, name: str, to: str) -> str:
        to = to.replace("/", "_")
        if to != name:
            while to in taken:
                to += "_"
            taken.add(to)
            note(f"Note: the {what} {name!r} is called {to!r} in xarray and ArviZ.")
        return to

    names = {name: renamed("variable", name, f"site:{name}" if name in DRAWN or name in lengths else name) for name in group.arrays}
    dims = {dim: renamed("dimension", dim, dim) for dim in lengths}
    arrays = {names[name]: ([dims[dim] for dim in group.dims[name]], x) for name, x in group.arrays.items()}
    return xr.Dataset(arrays, {dims[dim]: labels for dim, labels in coords.items()}, attributes)


def _typed(labels: Any, kind: str | None) -> Any:
    """Returns labels, which run.json has as text, as what they are in Python."""
    import numpy as np

    if isinstance(labels, np.ndarray):
        return labels
    match kind:
        case None:  # nobody has said: what are all integers is taken for years, say
            if all(label.removeprefix("-").isdecimal() and str(int(label)) == label for label in labels):
                return [int(label) for label in labels]
            return labels
        case "str":
            return labels
        case "bool":
            return np.array([label == "True" for label in labels])
        case _ if kind.startswith(("period", "timedelta")) or "," in kind:
            return _pandas_index(labels, kind)
        case _:
            return np.array(labels).astype(kind)


def _pandas_index(labels: Any, kind: str) -> Any:
    """Returns periods, durations or times with a zone; kind is pandas' name of their type."""
    import pandas as pd

    if kind.startswith("datetime"):  # their offsets from UTC differ where there is daylight saving time
        return pd.to_datetime(labels, utc=True, format="ISO8601").astype(kind)
    return (pd.PeriodIndex if kind.startswith("period") else pd.TimedeltaIndex)(labels, dtype=kind)


def storable(results: Any) -> Any:
    """Returns results with text for the coordinates that netCDF has no type for: periods and times with a zone."""
    import numpy as np

    def convert(group: Any) -> Any:
        odd = {dim: index for dim, index in group.indexes.items() if index.dtype.kind in "MO" and not isinstance(index.dtype, np.dtype)}
        return group.assign_coords({dim: [str(x) for x in index] for dim, index in odd.items()})

    if not arviz_0():
        return results.map_over_datasets(convert)
    return type(results)(attrs=results.attrs, **{name: convert(results[name]) for name in results.groups()})


def tree(datasets: Mapping[str, Any]) -> Any:
    """Returns what ArviZ expects results to be: an arviz.InferenceData, or from ArviZ 1 on an xarray.DataTree."""
    if arviz_0():
        return _imported("arviz").InferenceData(**datasets)
    return _imported("xarray").DataTree.from_dict(dict(datasets))


def _imported(module: str) -> Any:
    """Returns a module, or raises why it can't be imported: an AttributeError within it would be taken for one of the results."""
    try:
        return importlib.import_module(module)
    except Exception as e:  # whatever one raises whose own packages are of other versions than it expects
        place = traceback.extract_tb(e.__traceback__)[-1]
        raise Error(f"import {module} fails: {type(e).__name__}: {e} ({place.filename}:{place.lineno})") from e


def is_group(value: Any) -> bool:
    """Reports whether a value is a group as xarray has it."""
    return any(isinstance(value, getattr(sys.modules.get("xarray"), name, ())) for name in ("Dataset", "DataTree"))


def put(into: Any, name: str, data: Any) -> None:
    """Puts a group into the tree, or in the place of the one that it has."""
    if not arviz_0():
        import xarray as xr

        into[name] = data if isinstance(data, xr.DataTree) else xr.DataTree(data)
    elif name in into._groups_all:  # where ArviZ's concat writes the name first
        setattr(into, name, data)
    else:
        into.add_groups({name: data})


def remove(of: Any, name: str) -> None:
    """Takes a group out of the tree, if it is there."""
    if arviz_0() and name in of._groups_all:
        delattr(of, name)
    elif not arviz_0() and name in of.children:
        del of[name]
