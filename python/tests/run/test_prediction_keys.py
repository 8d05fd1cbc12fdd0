"""Predictions can be joined to their table. PyArrow writes the input and reads the output."""

import csv
import datetime as dt
import uuid
from decimal import Decimal
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import drey
from drey import process

pd = pytest.importorskip("pandas", reason="skipped: no pandas")
pa = pytest.importorskip("pyarrow", reason="skipped: no PyArrow")
pq = pytest.importorskip("pyarrow.parquet", reason="skipped: no PyArrow")

pytestmark = pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning")  # of such short runs

ROWS = 30
QUICK: dict[str, Any] = {"chains": 1, "warmup": 100, "draws": 50, "seed": 1, "progress": False}
NOON = dt.datetime(2024, 3, 31, 12, 30, 1)
EARLY = dt.datetime(1969, 12, 31, 23, 59, 59, 5)

# The type, two values and their cells in CSV. A third row is null.
KEYS: dict[str, tuple[Any, list[Any], list[str]]] = {
    "hash": (pa.uint64(), [2**64 - 1, 7], ["18446744073709551615", "7"]),
    "long": (pa.int64(), [-(2**62) - 1, 1234567], ["-4611686018427387905", "1234567"]),
    "tiny": (pa.int8(), [-128, 5], ["-128", "5"]),
    "count": (pa.uint32(), [2**32 - 1, 0], ["4294967295", "0"]),
    "single": (pa.float32(), [0.5, -2.0], ["0.5", "-2"]),
    "account": (pa.decimal128(20, 0), [Decimal(10**19 + 1), Decimal(-3)], ["10000000000000000001", "-3"]),
    "price": (pa.decimal128(6, 2), [Decimal("-0.05"), Decimal("1.10")], ["-0.05", "1.10"]),
    "wide": (pa.decimal256(50, 1), [Decimal("1" * 49 + ".5"), Decimal("0.0")], ["1" * 49 + ".5", "0.0"]),
    "day": (pa.date32(), [NOON.date(), dt.date(1, 1, 1)], ["2024-03-31", "0001-01-01"]),
    "naive": (pa.timestamp("us"), [NOON, EARLY], ["2024-03-31 12:30:01", "1969-12-31 23:59:59.000005"]),
    "zoned": (pa.timestamp("ns", "Europe/Vienna"), [NOON, NOON], ["2024-03-31 12:30:01"] * 2),
    "clock": (pa.time64("us"), [NOON.time(), dt.time()], ["12:30:01", "00:00:00"]),
    "wait": (pa.duration("ms"), [dt.timedelta(seconds=2), dt.timedelta(seconds=-1)], ["2000", "-1000"]),
    "flag": (pa.bool_(), [True, False], ["true", "false"]),
    "code": (pa.string(), ["007", "1.10"], ["007", "1.10"]),
    "region": (pa.string(), ["NA", ""], ["NA", ""]),
    "note": (pa.large_string(), ["=1+1", 'a,"b"'], ["'=1+1", 'a,"b"']),
    "digest": (pa.binary(), [b"\xff\x00", b"a"], ["ff00", "61"]),
    "uuid": (pa.uuid(), [uuid.UUID(int=1).bytes, bytes(16)], [str(uuid.UUID(int=1)), str(uuid.UUID(int=0))]),
}


@pytest.fixture(scope="module")
def table() -> Any:
    random = np.random.default_rng(1)
    x = random.normal(size=ROWS)
    columns = {name: pa.array([*values, None] * (ROWS // 3), kind) for name, (kind, values, _) in KEYS.items()}
    sizes = pa.array([2, 0, None] * (ROWS // 3), pa.int8())
    columns["size"] = pa.DictionaryArray.from_arrays(sizes, ["small", "unused", "large"], ordered=True)
    y = pa.array(3 * x + random.normal(0, 0.01, ROWS), mask=np.arange(ROWS) % 7 == 1)
    return pa.table({"id": range(ROWS), **columns, "x": x, "y": y})


@pytest.fixture(scope="module")
def post(table: Any, tmp_path_factory: pytest.TempPathFactory) -> Any:
    path = tmp_path_factory.mktemp("fitted") / "rows.parquet"
    pq.write_table(table, path, row_group_size=8)
    return drey.formula("y ~ x", path, **QUICK)


def predicted(post: Any, to: Path, *flags: str) -> Any:
    process.call("predict", *flags, f"--to={to}", "--", post.directory)
    return pq.read_table(to) if to.suffix == ".parquet" else list(csv.DictReader(to.read_text().splitlines()))


def assert_same_columns(got: Any, want: Any) -> None:
    for name in want.column_names:
        assert (name, got[name].type, got[name].to_pylist()) == (name, want[name].type, want[name].to_pylist())
    assert got["size"].chunk(0).dictionary.to_pylist() == ["small", "unused", "large"]
    np.testing.assert_allclose(got["y_mean"], 3 * want["x"].to_numpy(), atol=0.05)


@pytest.mark.parametrize("name", ["new.parquet", "new.arrow"])
def test_new_rows_keep_their_types(post: Any, table: Any, tmp_path: Path, name: str) -> None:
    path = tmp_path / name
    if path.suffix == ".parquet":
        pq.write_table(table, path, row_group_size=8)
    else:
        with pa.ipc.new_file(path, table.schema) as writer:
            writer.write_table(table, max_chunksize=8)
    assert_same_columns(predicted(post, tmp_path / "out.parquet", f"--data={path}"), table)
    rows = predicted(post, tmp_path / "out.csv", f"--data={path}")
    for key, (_, _, cells) in KEYS.items():
        assert (key, [row[key] for row in rows[:3]]) == (key, [*cells, ""])


def test_blocks_span_files_and_row_groups(post: Any, table: Any, tmp_path: Path) -> None:
    half = pa.concat_tables([table] * 300).combine_chunks()  # two exceed a block
    (tmp_path / "new").mkdir()
    for name in "ab":
        pq.write_table(half, tmp_path / "new" / f"{name}.parquet", row_group_size=7001)
    got = predicted(post, tmp_path / "out.parquet", f"--data={tmp_path / 'new'}")
    assert_same_columns(got, pa.concat_tables([half] * 2))


@pytest.mark.parametrize("options", [{"store_decimal_as_integer": True}, {"use_deprecated_int96_timestamps": True}])
def test_files_without_an_arrow_schema(post: Any, table: Any, tmp_path: Path, options: dict[str, bool]) -> None:
    pq.write_table(table, tmp_path / "new.parquet", store_schema=False, **options)
    want = pq.read_table(tmp_path / "new.parquet")
    got = predicted(post, tmp_path / "out.parquet", f"--data={tmp_path / 'new.parquet'}")
    assert got.select(want.column_names).equals(want)


def test_a_note_names_nested_columns(post: Any, tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    rows = pa.table({"x": [1.0, 2.0], "tags": [["a"], []], "place": [{"lat": 1, "lon": 2}] * 2, "shop": ["a", "b"]})
    pq.write_to_dataset(rows, tmp_path / "new", partition_cols=["shop"])
    assert list(post.prediction_table(tmp_path / "new").shop) == ["a", "b"]
    assert "can't be read: tags, place." in capfd.readouterr().err


def test_documents_are_copied(post: Any, tmp_path: Path) -> None:
    rows = pa.table({"x": [1.0, 2.0], "text": [letter * 33_000_000 for letter in "ab"]})  # a page beyond 64 MB
    pq.write_table(rows, tmp_path / "new.parquet")
    assert predicted(post, tmp_path / "out.parquet", f"--data={tmp_path / 'new.parquet'}")["text"].equals(rows["text"])


def test_own_rows_get_their_keys(post: Any, table: Any, tmp_path: Path) -> None:
    got = predicted(post, tmp_path / "out.parquet", "--keep=" + ",".join(table.column_names))
    assert_same_columns(got, table.filter(table["y"].is_valid()))


def test_data_frames_of_predictions(post: Any, table: Any) -> None:
    for got in post.prediction_table(table), post.prediction_table(keep=["id", "hash", "code", "zoned"]):
        first = got.set_index("id").loc[0]
        assert (first["hash"], first["code"], str(first["zoned"])) == (2**64 - 1, "007", "2024-03-31 14:30:01+02:00")


def test_integer_keys_with_nulls_stay_integers(post: Any, table: Any) -> None:
    narrow = table.select(["tiny", "count", "x", "y"])
    kept = post.prediction_table(keep=["tiny", "count"], keep_from=narrow)
    for got in post.prediction_table(narrow), post.prediction_table(narrow, keep=[]), kept:
        assert (str(got["tiny"].dtype), str(got["count"].dtype)) == ("Int8", "UInt32")
        assert got["count"][0] == 2**32 - 1
        assert got["tiny"].isna().sum() >= 8


def test_only_kept_columns_become_integers() -> None:
    """exp(log(8)) is no whole number, and neither is a prediction with the name of a column that is one."""
    outcomes = [4, 8, 5, 7, 9, 11]
    keys = pd.array([1, None, 3, 4, 5, 6], dtype="Int64")
    frame = pd.DataFrame({"id": keys, "x": range(6), "y": outcomes, "y_median": 5})
    post = drey.sample("log(y) ~ x", data=frame, **QUICK)
    for source in frame, pa.table(frame):
        got = post.prediction_table(keep="id", keep_from=source)
        assert got["id"].equals(frame["id"])
        np.testing.assert_allclose(got["y"], outcomes)
        assert got["y_median"][5] > got["y_median"][0]
        both = post.prediction_table(keep="y_median", keep_from=source)
        assert (list(both["y_median"]), list(both["y_median.1"])) == ([5] * 6, list(got["y_median"]))


def test_rows_with_earlier_predictions(post: Any, capfd: pytest.CaptureFixture[str]) -> None:
    got = post.prediction_table(pa.table({"x": [1.0], "y_mean": [-7.0]}))
    assert (got["y_mean"][0], round(got["y_mean.1"][0])) == (-7, 3)
    assert "already have a column y_mean" in capfd.readouterr().err


def test_a_result_remembers_its_frame(table: Any, tmp_path: Path) -> None:
    frame = table.select(["id", "x", "y"]).to_pandas()
    fit = drey.formula("y ~ x", frame, dir=tmp_path / "run", **QUICK)
    want = list(frame.dropna().id)
    assert list(fit.prediction_table(keep="id").id) == want
    opened = drey.open(tmp_path / "run")
    assert list(opened.prediction_table(keep="id", keep_from=frame).id) == want
    with pytest.raises(drey.InputError, match="keep_from"):
        opened.prediction_table(keep="id")
    with pytest.raises(drey.InputError, match="another order"):
        opened.prediction_table(keep="id", keep_from=frame.sort_values("x"))


def test_durations_are_converted_to_the_fitted_unit() -> None:
    """The fit has pandas 2's nanoseconds, and the new rows have microseconds, as those of polars do."""
    seconds = np.arange(ROWS) % 5
    rows = pd.DataFrame({"wait": (seconds * 10**9).astype("m8[ns]"), "y": 2 * seconds + np.arange(ROWS) % 2 / 10})
    new = pa.table({"wait": pa.array([3_000_000], pa.duration("us"))})
    table = drey.formula("y ~ wait", rows, **QUICK).prediction_table(new)
    assert table["y_mean"][0] == pytest.approx(6.05, abs=0.1)
    assert table["wait"][0] == dt.timedelta(seconds=3)


@pytest.mark.parametrize("keys", [["1.10", "1.1", "2.5", "2.50"], ["01010", "02020", "80331", "80333"]])
def test_fitted_rows_keep_levels_that_look_like_numbers(keys):
    rows = {"key": keys, "y": [1.0, 2.0, 4.0, 30.0], "x": [0.5, 20.0, 3.0, 4.0]}
    table = drey.formula("y ~ x + (1 | key)", rows, **QUICK).prediction_table()
    assert list(table["key"]) == keys
    assert list(table["x"]) == rows["x"]


def test_prices_and_keys_without_pyarrow(tmp_path, monkeypatch):
    monkeypatch.setattr("drey.results.frames.needs_types", lambda data, keep: False)
    path = tmp_path / "rows.csv"
    path.write_text("sku,y,x,price\n1.10,1,1.50,9.90\n1.1,2,2,5.25\n2.5,4,3,3.00\n2.50,3,4,1.75\n")
    fit = drey.formula("y ~ x + (1 | sku)", str(path), **QUICK)
    for table in fit.prediction_table(keep=["sku", "x", "price"]), fit.prediction_table(str(path)):
        assert list(table["sku"]) == ["1.10", "1.1", "2.5", "2.50"]
        assert list(table["x"]) == [1.5, 2, 3, 4]
        assert list(table["price"]) == [9.9, 5.25, 3, 1.75]
