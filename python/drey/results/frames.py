"""Turns the program's tables into pandas data frames."""

from __future__ import annotations

import importlib.util
import json
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from drey.errors import Error, InputError

if TYPE_CHECKING:
    from pandas import DataFrame

_DATE = r"\d{4}-\d\d-\d\d(?: \d\d:\d\d:\d\d)?"

_ESCAPED = r"^'(?=[=+\-@\t\r])"
"""The apostrophe that keeps a spreadsheet from taking a CSV cell for a formula."""


def pandas() -> Any:
    """Returns the module pandas. Call it before long work whose result needs it."""
    try:
        import pandas
    except ModuleNotFoundError:
        raise Error("the result is a data frame, which needs pandas: pip install pandas") from None
    return pandas


def read_csv(path: str) -> DataFrame:
    """Reads a CSV file of the program. Only empty cells are missing: None may be the name of a category."""
    pd = pandas()
    table = pd.read_csv(path, keep_default_na=False, na_values=[""])
    for name in table.columns:
        if pd.api.types.infer_dtype(table[name]) == "string":
            table[name] = _parse_dates(table[name].str.replace(_ESCAPED, "", regex=True))
    return table


def predictions(path: str, data: Any, keep: Any) -> DataFrame:
    """Reads a prediction table. If the rows came from a data frame, they keep its index and its column types."""
    table = read_csv(path)
    as_written = data is not None or bool(keep)
    for name, cells in pandas().read_csv(path, dtype=str, keep_default_na=False, na_values=[""]).items():
        if table[name].dtype.kind in "iuf" and _are_labels(cells, table[name], as_written):
            table[name] = cells
    if isinstance(data, pandas().DataFrame) and len(data) == len(table):
        table.index = data.index
        for name in table.columns.intersection(data.columns):
            table[name] = data[name].array
    return table


def _are_labels(cells: Any, numbers: Any, as_written: bool) -> bool:
    """Reports whether cells such as 01010 or 1.10 are labels, and not the numbers that they spell.

    The program pads no number of its own with zeros. But a user's column is as written, and may have a price of 9.90.
    """
    if as_written:
        return bool(cells.str.contains(r"^0\d", na=False).any() or cells.nunique() > numbers.nunique())
    return bool(cells.str.contains(r"^0\d|\.\d*0$", na=False).any())


def needs_types(data: Any, keep: Any) -> bool:
    """Reports whether a prediction table has the user's columns, and can only get their types through Parquet."""
    has_columns = bool(keep) or (data is not None and not isinstance(data, pandas().DataFrame))
    return has_columns and importlib.util.find_spec("pyarrow") is not None


def read_parquet(path: str, integers: Mapping[str, Any]) -> DataFrame:
    """Reads a prediction table. Text is parsed as by read_csv, unless the user's table declares it as text.

    integers has the Arrow types of the columns that are integers in the user's table.
    """
    import pyarrow as pa
    import pyarrow.compute as pc
    import pyarrow.parquet as pq

    pd = pandas()
    with pq.ParquetFile(path) as file:
        declared = json.loads((file.metadata.metadata or {}).get(b"drey", "{}")).get("declared", [])
        table = file.read()
    columns = {}
    for name, column in zip(table.column_names, table.columns, strict=True):
        if name in integers and pa.types.is_floating(column.type):
            column = pc.if_else(pc.is_nan(column), None, column).cast(integers[name])
        if pa.types.is_integer(column.type) and column.null_count:  # floats would round long keys
            nullable = str(column.type).replace("uint", "UInt").replace("int", "Int")
            columns[name] = pd.Series(column.to_pylist(), dtype=nullable)
        elif pa.types.is_string(column.type) and name not in declared:
            columns[name] = _parsed(column.to_pandas())
        else:
            columns[name] = column.to_pandas(date_as_object=False)
    return pd.DataFrame(columns)


def _parsed(texts: Any) -> Any:
    """Returns a column of text as Booleans, numbers or dates if all its values are."""
    known = texts.dropna()
    if known.str.lower().isin(["true", "false"]).all():
        return texts.str.lower().map({"true": True, "false": False})
    return _labels(list(known), texts.name).set_axis(known.index).reindex(texts.index)


def effects(result: Mapping[str, Any], slopes: bool) -> DataFrame:
    """Returns what `drey effects --json` prints as a table with the columns of its CSV file."""
    pd = pandas()
    if slopes and "slopes" not in result:
        raise InputError("slopes=True needs a numeric column with more than a few distinct values, and no values=")
    rows = result["slopes" if slopes else "values"]
    columns = [pd.Series([row["outcome"] for row in rows], name="outcome")]
    if "by" in result:
        columns.append(_labels([row.get("by", "") for row in rows], result["by"]))
    if slopes:
        columns.append(pd.Series([row["step"] for row in rows], name="step"))
    else:
        columns.append(_labels([row.get("value", "") for row in rows], result["of"]))
    low, high = (f"q{50 * (1 + sign * result['prob']):.4g}" for sign in (-1, 1))
    names = {"expected": ("mean", low, high), "change": ("change", f"change_{low}", f"change_{high}")}
    for interval in ["change"] if slopes else names:
        for key, name in zip(("mean", "low", "high"), names[interval], strict=True):
            columns.append(pd.Series([row.get(interval, {}).get(key) for row in rows], name=name, dtype=float))
    marks = ({} if slopes else {"expected": "not_estimable"}) | {"change": "change_not_estimable"}
    marked = [
        pd.Series([row.get(interval, {}).get("not_estimable", False) for row in rows], name=name)
        for interval, name in marks.items()
    ]
    if any(column.any() for column in marked):
        columns += marked
    table = pd.concat(columns, axis=1)
    table.attrs.update({key: value for key, value in result.items() if key not in ("values", "slopes")})
    return table


def estimates(result: Mapping[str, Any], names: Mapping[str, str] | None = None) -> DataFrame:
    """Returns the JSON of hypotheses, contrasts, slopes or R² as a table. `names` renames columns of labels."""
    pd = pandas()
    columns = []
    for key, first in result["rows"][0].items():
        values = [row[key] for row in result["rows"]]
        name = (names or {}).get(key, key)
        if not isinstance(first, str):
            columns.append(pd.Series(values, name=name, dtype=bool if isinstance(first, bool) else float))
        else:
            columns.append(_labels(values, name) if key == "by" else pd.Series(values, name=name))
    table = pd.concat(columns, axis=1)
    table.attrs.update(prob=result["prob"], notes=result["notes"])
    return table


def _labels(texts: list[str], name: str) -> Any:
    """Returns values of a column as numbers or dates if they all are. A category such as 007 stays text."""
    pd = pandas()
    column = pd.Series(texts, name=name)
    numbers = pd.to_numeric(column, errors="coerce")
    if all(f"{number:.10g}" == text for number, text in zip(numbers, texts, strict=True)):
        return numbers
    return _parse_dates(column)


def _parse_dates(column: Any) -> Any:
    if not column.dropna().str.fullmatch(_DATE).all():
        return column
    try:
        return pandas().to_datetime(column, format="ISO8601")
    except ValueError:  # categories that only look like dates
        return column
