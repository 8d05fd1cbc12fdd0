"""How the entries of a program file are stored."""

import zipfile
from pathlib import Path

import numpy as np

from drey_export import file


def test_only_compressible_large_arrays_are_deflated(tmp_path: Path) -> None:
    rng = np.random.default_rng(1)
    data = {
        "measured": rng.normal(size=200_000),
        "binary": rng.integers(2, size=200_000),
        "small": rng.normal(size=100),
    }
    file.write(tmp_path / "m.drey", {"sites": []}, {}, data, ())
    with zipfile.ZipFile(tmp_path / "m.drey") as archive:
        methods = [archive.getinfo(f"data/{i}.npy").compress_type for i in range(len(data))]
        assert np.array_equal(np.load(archive.open("data/0.npy")), data["measured"])
    assert methods == [zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED, zipfile.ZIP_DEFLATED]
