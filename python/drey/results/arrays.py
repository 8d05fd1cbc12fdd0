"""Reads ArviZ's groups as the program defines them: it writes their arrays to a file, which is mapped into memory where it is large."""

from __future__ import annotations

import json
import mmap
import os
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import numpy.typing as npt

    from drey.results.commands import Commands

_MAPPED = 64 << 20
"""Size of a file from which on it is mapped rather than read: its arrays can't be written to."""
_BESIDE = 1 << 30
"""Size of draws from which on files for them go beside their run: there is room for as much, and that for temporary files may be memory."""

_DTYPES = {"f64": "<f8", "f32": "<f4", "i64": "<i8", "i32": "<i4", "u64": "<u8", "u32": "<u4", "bool": "?"}


def read(commands: Commands, place: str, *groups: str) -> dict[str, Any]:
    """Returns the layout that `drey export --groups` prints, with an "array" for each variable. Its file in place can be removed at once."""
    path = os.path.join(place, "groups.bin")
    layout: dict[str, Any] = json.loads(commands.call("export", f"--groups={','.join(groups)}", f"--to={path}"))
    with open(path, "rb", opener=_open) as file:
        size = os.fstat(file.fileno()).st_size
        whole = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) if size >= max(_MAPPED, 1) else bytearray(file.read())
    for group in layout["groups"].values():
        for variable in group["variables"]:
            variable["array"] = _array(variable, whole)
    return layout


def _array(variable: Mapping[str, Any], whole: mmap.mmap | bytearray) -> npt.NDArray[Any]:
    import numpy as np  # which takes longer to import than a small model to sample

    if "texts" in variable:
        return np.array(variable["texts"]).reshape(variable["shape"])
    x: npt.NDArray[Any] = np.ndarray(variable["shape"], _DTYPES[variable["dtype"]], whole, variable["offset"])
    if "model_dtype" not in variable:
        return x
    return np.array(x, float if np.isnan(x).any() else _DTYPES[variable["model_dtype"]])  # data stay writable


def _open(path: str, flags: int) -> int:
    """Opens a file that goes with its last use: elsewhere than in Windows it can be removed while it is mapped."""
    return os.open(path, flags | getattr(os, "O_TEMPORARY", 0))


@contextmanager
def scratch(directory: str, size: int) -> Iterator[str]:
    """Yields a directory, which goes, for files of about that many bytes that are made of the draws of a run."""
    beside = None
    if size >= _BESIDE:
        parent = os.path.dirname(os.path.abspath(directory))
        beside = parent if os.access(parent, os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix=".drey-" if beside else "drey-", dir=beside, ignore_cleanup_errors=True) as place:
        yield place
