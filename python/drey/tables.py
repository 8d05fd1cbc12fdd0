"""Sends tables to the program as Arrow streams: data frames, and lazy sources, which are read a batch at a time."""

from __future__ import annotations

import sys
import weakref
from collections.abc import Callable, Collection, Generator, Mapping
from contextlib import closing
from typing import Any

from drey import arrow_columns
from drey.errors import InputError

_BATCH_ROWS = 1 << 16
"""A resource bound: both processes hold one batch in memory."""

_Batches = Generator[Any]
"""Yields a schema, and then PyArrow tables or record batches that have it."""

_started: weakref.WeakSet[Any] = weakref.WeakSet()
"""The readers that were read from. What is left of one after a failed call would pass for the whole table."""


def is_table(value: Any) -> bool:
    """Reports whether a value is a data frame or a lazy source of rows."""
    return _is_frame(value) or is_lazy(value)


def is_streamed(value: Any) -> bool:
    """Reports whether a value is sent as an Arrow stream. Without PyArrow, a data frame is written as a dict is."""
    return is_lazy(value) or (_is_frame(value) and _has_pyarrow())


def send(table: Any, write: Callable[[bytes], object]) -> None:
    """Writes a table as an Arrow stream. If its source raises, the end marker is left out, so drey refuses it."""
    with closing(_batches(table)) as batches:
        schema = next(batches)
        import pyarrow as pa

        # The writer's own `with` would end the stream after an exception too.
        writer = pa.ipc.new_stream(_Sink(write), schema)
        for batch in batches:
            for start in range(0, batch.num_rows, _BATCH_ROWS):
                writer.write(batch.slice(start, _BATCH_ROWS))
        writer.close()


def collect(value: Any) -> Any:
    """Returns a lazy source as a PyArrow table, for a model that runs in Python, and all else as it is."""
    if not is_lazy(value):
        return value
    schema, *batches = _batches(value)
    import pyarrow as pa

    return pa.concat_tables([pa.table(batch) for batch in batches]) if batches else schema.empty_table()


def integer_types(value: Any, names: Collection[str] | None = None) -> dict[str, Any]:
    """Returns the Arrow types of a data frame's integer columns, which are sent as floats if they have nulls.

    With names, only those columns are considered.
    """
    if not (_is_frame(value) and _has_pyarrow()):
        return {}
    import pyarrow as pa

    if names is not None and is_instance(value, "pandas", "DataFrame"):  # its other columns may be slow to convert
        value = value.loc[:, [str(name) in names for name in value.columns]]
    fields = (field for field in _as_arrow(value).schema if names is None or field.name in names)
    return {field.name: field.type for field in fields if pa.types.is_integer(field.type)}


def is_instance(value: Any, module: str, name: str) -> bool:
    """Is isinstance for a class of a library that need not be installed, and is slow to import."""
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def _is_frame(value: Any) -> bool:
    classes = (("pandas", "DataFrame"), ("polars", "DataFrame"), ("pyarrow", "Table"), ("pyarrow", "RecordBatch"))
    return any(is_instance(value, *names) for names in classes)


def is_lazy(value: Any) -> bool:
    if _is_frame(value) or isinstance(value, Mapping):
        return False
    if is_instance(value, "polars", "LazyFrame") or is_instance(value, "duckdb", "DuckDBPyRelation"):
        return True
    if not hasattr(type(value), "__arrow_c_stream__"):
        return False
    return _has_pyarrow() or not hasattr(value, "columns")  # another library's frame can go as a dict does


def _has_pyarrow() -> bool:
    try:
        import pyarrow as pa
    except ImportError:
        return False
    return int(pa.__version__.partition(".")[0]) >= 16  # which added the string views of polars


def _batches(table: Any) -> _Batches:
    if not _has_pyarrow():
        raise InputError(f"data: a {type(table).__name__} needs PyArrow 16 or later: pip install --upgrade pyarrow")
    if _is_frame(table):
        table = arrow_columns.with_frame_rules(_as_arrow(table))
        yield table.schema
        yield table
    elif is_instance(table, "polars", "LazyFrame"):
        yield from _lazy_frame_batches(table)
    else:
        reader = _reader(table)
        yield reader.schema
        yield from reader


def _as_arrow(frame: Any) -> Any:
    if is_instance(frame, "pandas", "DataFrame"):
        return arrow_columns.from_pandas(frame)
    return arrow_columns.from_polars(frame) if is_instance(frame, "polars", "DataFrame") else frame


def _lazy_frame_batches(query: Any) -> _Batches:
    import polars as pl

    if not hasattr(query, "collect_batches"):
        raise InputError(f"data: polars {pl.__version__} can't stream a LazyFrame: upgrade it, or call collect()")
    yield arrow_columns.from_polars(pl.DataFrame(schema=query.collect_schema()), objects=False).schema
    for frame in query.collect_batches(chunk_size=_BATCH_ROWS):
        yield arrow_columns.from_polars(frame, objects=False)


def _reader(source: Any) -> Any:
    """Returns a source as a RecordBatchReader of PyArrow."""
    import pyarrow as pa

    if is_instance(source, "duckdb", "DuckDBPyRelation"):  # whose own batches have a million rows
        method = "to_arrow_reader" if hasattr(type(source), "to_arrow_reader") else "fetch_arrow_reader"
        return getattr(source, method)(_BATCH_ROWS)
    if isinstance(source, pa.RecordBatchReader):  # the C interface would reduce its exceptions to their text
        if source in _started:
            raise InputError("data: an earlier call has read from this RecordBatchReader: make a new one")
        _started.add(source)
        return source
    try:
        return pa.RecordBatchReader.from_stream(source)
    except pa.ArrowInvalid as e:  # such as a single column
        raise InputError(f"data: this {type(source).__name__} can't be read as a table: {e}") from None


class _Sink:
    """The least of a binary file that PyArrow writes to."""

    closed = False

    def __init__(self, write: Callable[[bytes], object]) -> None:
        self.write = write
