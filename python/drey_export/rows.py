"""Program files for any number of rows, so that drey can stream the rows from files.

JAX specialises a program to its shapes, and folds len(x) into constants. So the model is exported for two numbers of
rows. The two texts may differ only in numbers that are c·rows, rows + c or their reciprocals. The file lists those.
"""

from __future__ import annotations

import itertools
import json
import math
import re
import struct
import zipfile
from collections.abc import Callable, Mapping
from typing import Any

from drey_export.errors import ExportError
from drey_export.file import compression

_NUMBER = re.compile(rb"(?<=<)0x[0-9A-F]{16}(?=>)|\d+\.\d+(?:[eE][-+]?\d+)?|\d+")

# The programs that draw observations are left out: the layout of their random bits depends on the rows in other ways.
_SAMPLING = ("log_density", "constrain", "unconstrain", "site_log_density", "data_check", "start", "conditional")

# Far above the rounding of a few operations in f64, and far below the difference between the forms.
_TOLERANCE = 1e-13


def other_count(rows: int) -> int:
    """Returns the rows of the second export. The two are coprime, so that rows // 2 doesn't look proportional."""
    return 2 * rows + 1


def generalise(path: str, other: str, columns: list[str], places: Mapping[str, str], locate: Callable[[], str]) -> None:
    """Adds the key "rows" to the manifest of a program file, given the same model with other_count rows.

    columns are the data with one entry per row, and places has FILE:LINE by site. If the programs can't be resized,
    locate returns the line at fault, or ''.
    """
    files = _entries(path), _entries(other)
    first, second = (json.loads(entries["manifest.json"]) for entries in files)
    rows = next(c["shape"][0] for c in first["columns"] if c["name"] in columns)
    axes = _row_axes(first, second, rows, places)
    numbers = {}
    try:
        _check_columns(first, second, columns)
        for name, program in first["programs"].items():
            if name in _SAMPLING:
                numbers[name] = _numbers(files[0][program["file"]], files[1].get(program["file"], b""), rows)
    except ExportError as e:
        where = locate() or " or ".join(_site(name, places) for name in axes)
        raise ExportError(f"{where}: {e}" if where else str(e)) from None
    first["rows"] = {"columns": columns, "axes": axes, "numbers": numbers, "places": dict(places)}
    # The first export lacks a plate whose subsample_size happens to be its number of rows.
    if plates := {p["name"]: p | {"size": rows} for p in second.get("plates", ()) if p["size"] == other_count(rows)}:
        listed = first.setdefault("plates", [])
        listed += [p for name, p in plates.items() if all(q["name"] != name for q in listed)]
        first["rows"]["plates"] = list(plates)
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in (files[0] | {"manifest.json": json.dumps(first, indent=1).encode()}).items():
            archive.writestr(zipfile.ZipInfo(name), content, compression(content))


def _entries(path: str) -> dict[str, bytes]:
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def _site(name: str, places: Mapping[str, str]) -> str:
    return f"site {name!r} ({places[name]})" if places.get(name) else f"site {name!r}"


def _row_axes(first: Any, second: Any, rows: int, places: Mapping[str, str]) -> dict[str, list[int]]:
    """Returns the axes of each site that index the rows."""
    for a, b in itertools.zip_longest(first["sites"], second["sites"], fillvalue={"name": ""}):
        if a["name"] != b["name"]:
            site = _site(b["name"] or a["name"], places)
            raise ExportError(f"{site} depends on the number of rows: use arrays instead of a loop over them")
    axes = {}
    for a, b in zip(first["sites"], second["sites"], strict=True):
        name = a["name"]
        site = _site(name, places)
        axes[name] = [i for i, n in enumerate(a["shape"]) if [n] != b["shape"][i : i + 1]]
        if axes[name] and a["kind"] == "latent":
            raise ExportError(f"{site} has a parameter for each row")
        if any([a["shape"][i], *b["shape"][i : i + 1]] != [rows, other_count(rows)] for i in axes[name]):
            raise ExportError(f"{site} selects or combines rows")
    return {name: found for name, found in axes.items() if found}


def _check_columns(first: Any, second: Any, columns: list[str]) -> None:
    """Refuses arrays that were computed from the rows before the programs run."""
    digests = {c["name"]: c["sha256"] for c in second["columns"]}
    for c in first["columns"]:
        if c["name"] in columns and not c["given"]:
            raise ExportError(f"the model needs the values of {c['name']!r} while it is traced")
        if c["name"] not in columns and c["sha256"] != digests.get(c["name"]):
            raise ExportError(f"an array of shape {c['shape']} is computed from the rows outside JAX: make it a column")


def _numbers(first: bytes, second: bytes, rows: int) -> list[dict[str, Any]]:
    """Returns the numbers in the first text of a program that depend on the rows."""
    if _NUMBER.split(first) != _NUMBER.split(second):
        raise ExportError(
            f"the model's operations differ between {rows} and {other_count(rows)} rows. If {rows} is also another "
            "size or a constant of the model, give it another number of example rows"
        )
    return [
        {"start": a.start(), "end": a.end(), **form(_value(a[0]), _value(b[0]), rows)}
        for a, b in zip(_NUMBER.finditer(first), _NUMBER.finditer(second), strict=True)
        if a[0] != b[0]
    ]


def _value(text: bytes) -> float:
    return float(struct.unpack(">d", bytes.fromhex(text[2:].decode()))[0] if text.startswith(b"0x") else text)


def form(a: float, b: float, rows: int) -> dict[str, float]:
    """Returns a number as times·rows + plus, or as its reciprocal, given its values in the two exports."""
    more = other_count(rows)
    for reciprocal in (False, True) if a and b else (False,):
        x, y = (1 / a, 1 / b) if reciprocal else (a, b)
        for times, plus in ((x / rows, 0), (1, x - rows)):
            if math.isclose(times * more + plus, y, rel_tol=_TOLERANCE):
                return {"times": times, "plus": plus, "reciprocal": reciprocal}
    raise ExportError(
        f"a constant of the model is {a:g} for {rows} rows and {b:g} for {more}: compute it with jax.numpy, or pass "
        "its value for all rows as an argument"
    )
