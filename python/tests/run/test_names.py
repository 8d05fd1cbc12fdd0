"""Categories that keep their order on the way in, and names that xarray can't have on the way out."""

import json

import numpy as np
import pytest

import drey
from drey import files

SIZES = ["small", "medium", "unused", "large"]
ROWS = ["large", "small", "medium", "small"] * 3
Y = [float(i * i % 7) for i in range(12)]
QUICK = {"seed": 1, "chains": 1, "draws": 20, "warmup": 20, "progress": False}


def table_of(library):
    module = pytest.importorskip(library, reason=f"skipped: no {library}")
    if library == "pandas":
        return module.DataFrame({"y": Y, "size": module.Categorical(ROWS, SIZES)})
    if library == "polars":
        return module.DataFrame({"y": Y, "size": module.Series(ROWS, dtype=module.Enum(SIZES))})
    return module.table({"y": Y, "size": module.DictionaryArray.from_arrays([SIZES.index(x) for x in ROWS], SIZES)})


@pytest.mark.parametrize("library", ["pandas", "polars", "pyarrow"])
@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_categories(library):
    pytest.importorskip("pandas", reason="skipped: no pandas")
    columns = list(drey.formula("y ~ size", table_of(library), **QUICK).to_pandas())
    assert [name for name in columns if name.startswith("size")] == ["size[medium]", "size[large]"]


def test_long_identifiers_with_gaps(tmp_path):
    pd = pytest.importorskip("pandas", reason="skipped: no pandas")
    ids = [2**53, None, 2**53 + 1]
    with open(files.write("data", pd.DataFrame({"id": pd.array(ids, "Int64")}), str(tmp_path))) as file:
        assert json.load(file) == {"id": ids}


def test_reserved_names(capfd):
    pytest.importorskip("arviz", reason="skipped: no ArviZ")
    data = {"draw": np.array(Y), "chain": np.arange(12.0), "km/h": np.arange(12.0) % 5}
    post = drey.formula("draw ~ chain + `km/h`", data, **QUICK)
    assert np.array_equal(post.posterior["site:chain"], post["chain"])
    assert np.array_equal(post.posterior["km_h"], post["km/h"])
    assert np.array_equal(post.observed_data["site:draw"], Y)
    assert post.posterior_predictive["site:draw"].shape == (1, 20, 12)
    assert post.predict().posterior_predictive["site:draw"].dims[:2] == ("chain", "draw")
    assert "'chain' is called 'site:chain'" in "".join(capfd.readouterr())
