"""Writes values that the program reads from files: data, starting values, a metric."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from drey.errors import InputError


def write(name: str, value: Any, directory: str) -> str | None:
    """Writes a dict, a list of dicts or a table as a file in the directory, and returns its path; None for what needs no file."""
    categories = _categories(value) if name == "data" else {}
    value = columns(value)
    if categories:
        value = {**value, "_categories": categories}
    if isinstance(value, Mapping):
        if name == "data" and value and all(_numbers(x) for x in value.values()) and not _TAKEN & set(value):
            import numpy as np

            path = os.path.join(directory, f"{name}.npz")
            np.savez(path, **value)
            return path
    elif not (isinstance(value, (list, tuple)) and value and all(isinstance(x, Mapping) for x in value)):
        if name == "data" and value is not None and not isinstance(value, (str, os.PathLike)):
            raise InputError(f"data: want a dict of arrays, a table of pandas, polars or PyArrow, or the path of a file, not {type(value).__name__}")
        return None
    path = os.path.join(directory, f"{name}.json")
    with open(path, "w", encoding="utf-8") as file:
        try:
            json.dump(value, file, default=_plain)
        except TypeError as e:
            raise InputError(f"{name}: {e}") from None
    return path


def columns(value: Any) -> Any:
    """Returns a table of pandas, polars or PyArrow as a dict of arrays, and all else as it is."""
    names = getattr(value, "column_names", None)  # of PyArrow, whose columns are a list of arrays
    if names is None:
        names = getattr(value, "columns", None)
    return value if names is None else {str(name): _array(value[name]) for name in names}


def _array(column: Any) -> Any:
    """Returns a column of a table as an array. Integers with missing ones stay exact, where floats would merge long identifiers."""
    import numpy as np

    array = column.to_numpy()
    if not isinstance(array, np.ndarray) or array.dtype.kind != "f" or not np.any(np.abs(array) >= 2**53):
        return array
    return np.array(column.to_pylist() if hasattr(column, "to_pylist") else column.to_list(), dtype=object)


def _categories(table: Any) -> dict[str, dict[str, Any]]:
    """Returns the categories of the categorical columns of a table or dict, in their order, as the program reads them from JSON."""
    names = table if isinstance(table, Mapping) else getattr(table, "column_names", getattr(table, "columns", ()))
    found = {}
    for name in names:
        column = table[name]
        dtype = getattr(column, "dtype", None)
        if type(dtype).__name__ == "CategoricalDtype":  # pandas
            values, ordered = list(column.dtype.categories), column.dtype.ordered
        elif type(dtype).__name__ == "Enum":  # polars
            values, ordered = list(column.dtype.categories), True
        elif type(dtype).__name__ == "Categorical":  # polars, where it has no order of its own
            values, ordered = [], False
        elif hasattr(getattr(column, "type", None), "index_type"):  # PyArrow
            values = [x for chunk in getattr(column, "chunks", [column]) for x in chunk.dictionary.to_pylist()]
            ordered = column.type.ordered
        else:
            continue
        labels = [str(int(x) if isinstance(x, float) and x.is_integer() else x) for x in values]
        found[str(name)] = {"names": labels, "ordered": bool(ordered)}
    return found


_TAKEN = {"file", "allow_pickle"}
"""Parameters of numpy.savez, which no array can be named as."""


def _numbers(value: Any) -> bool:
    """Reports whether a value is an array of numbers, which need not become text. One with a mask has missing elements, which JSON can say."""
    return getattr(getattr(value, "dtype", None), "kind", "") in ("b", "i", "u", "f") and getattr(value, "ndim", 0) > 0 and not hasattr(value, "mask")


def _missing(value: Any) -> bool:
    """Reports whether a value is NaN, NaT or pandas' NA, which says of no comparison if it holds."""
    try:
        return bool(value != value)
    except TypeError:
        return True


def number(value: Decimal) -> int | float:
    """Returns a decimal as databases have it as a number: an integer where it has no places."""
    exponent = value.as_tuple().exponent
    return int(value) if isinstance(exponent, int) and exponent >= 0 else float(value)


def _plain(value: Any) -> Any:
    """Returns an array as lists, for JSON."""
    kind = getattr(getattr(value, "dtype", None), "kind", "")
    if kind == "M":  # times, which JSON doesn't have
        return [None if x == "NaT" else x.replace("T", " ").removesuffix(" 00:00:00") for x in value.astype("datetime64[s]").astype(str).tolist()]
    if kind == "O":  # texts, of which pandas has missing ones as NaN
        return [None if _missing(x) else x for x in value.tolist()]
    if isinstance(value, Decimal):
        return number(value)
    if hasattr(value, "tolist"):
        return value.tolist()
    if hasattr(value, "isoformat"):
        return value.isoformat(" ").removesuffix(" 00:00:00") if hasattr(value, "hour") else value.isoformat()
    raise TypeError(f"{type(value).__name__} is neither a number nor an array")
