"""Finds the line of a model that depends on the number of rows in a way that drey_export.rows can't record.

The exported programs have no source locations, so this compares the model's jaxprs for the two numbers of rows.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from drey_export import rows
from drey_export.errors import ExportError, located


def first_difference(first: Any, second: Any, count: int) -> str:
    """Returns FILE:LINE of the first such operation in the closed jaxprs for count and other_count rows, or ''."""
    constants = {v: x for c in (first, second) for v, x in zip(c.jaxpr.constvars, c.consts, strict=True)}

    def values(equation: Any) -> list[Any]:
        return [v.val if hasattr(v, "val") else constants.get(v) for v in equation.invars]

    def sizes(equation: Any) -> list[int]:
        return [n for v in equation.outvars for n in getattr(v.aval, "shape", ())]

    for a, b in zip(first.eqns, second.eqns, strict=False):
        x, y = (values(e) + sizes(e) for e in (a, b))
        alike = a.primitive == b.primitive and len(x) == len(y)
        if not alike or not all(_follows_rows(p, q, count) for p, q in zip(x, y, strict=True)):
            traceback = b.source_info.traceback
            return located([(f.file_name, f.line_num) for f in traceback.frames]) if traceback else ""
    return ""


def _follows_rows(a: Any, b: Any, count: int) -> bool:
    """Reports whether a constant is the same in both jaxprs, or has a form in the rows. Traced values are None."""
    if a is None or b is None:
        return a is b
    if np.shape(a) != np.shape(b):
        return False
    if str(getattr(a, "dtype", "")).startswith("key") or np.array_equal(a, b, equal_nan=True):
        return True
    try:
        return np.ndim(a) == 0 and bool(rows.form(float(a), float(b), count))
    except ExportError:
        return False
