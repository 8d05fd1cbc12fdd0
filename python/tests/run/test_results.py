"""What a run gives: a mapping of arrays, which ArviZ, xarray and pandas take. One run is enough for nearly all of it."""

import copy
import gc
import json
import os
import pickle
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest

import drey
from drey import binary
from drey.results import arrays, labelled

TOWNS = np.array(["Enns", "Graz", "Linz", "Wels", "Wien"])


@pytest.fixture(scope="module")
def data():
    random = np.random.default_rng(1)
    town, floor = np.arange(60) % 5, np.arange(60) // 5 % 2
    y = 1.4 + np.array([-0.2, 0.2, -0.5, 0, 0.4])[town] - 0.6 * floor + random.normal(0, 0.5, 60)
    return {"y": y, "county": TOWNS[town], "floor": floor}


@pytest.fixture(scope="module")
def directory(data, tmp_path_factory):
    path = tmp_path_factory.mktemp("run")
    drey.sample("radon", data=data, chains=4, draws=100, warmup=500, seed=1, save_warmup=True, dir=path, progress=False)
    return path


@pytest.fixture(scope="module")
def post(directory):
    return drey.open(directory)


def test_without_arviz(directory, data, monkeypatch):
    monkeypatch.setattr(labelled, "available", lambda: False)
    monkeypatch.setattr(labelled, "wanted", lambda: None)
    post = drey.open(directory)
    assert list(post) == ["mu", "beta", "tau", "sigma", "z"] and post["z"].shape == (4, 100, 5) and "sample_stats" in post
    assert np.array_equal(post.observed_data["obs"], data["y"]) and list(post.constant_data["county"][:2]) == ["Enns", "Graz"]
    assert post.log_likelihood["obs"].shape == (4, 100, 60)
    with pytest.raises(AttributeError, match="pip install arviz"):
        post.sel
    with pytest.raises(TypeError, match="hand on their directory"):
        pickle.dumps(post)
    with pytest.raises(KeyError):
        post["no-such-site"]


def test_predictions(post):
    rows = {"county": ["Linz", "Wien"], "floor": [0, 0]}
    new = post.predict(rows)
    assert list(new) == ["obs"] and new["obs"].shape == (4, 100, 2) and "radon, predictions" in repr(new)
    expected = post["mu"][..., None] + post["tau"][..., None] * post["z"][..., [2, 4]]
    error = post["sigma"].mean() / np.sqrt(400)  # of a mean of 400 draws
    assert np.abs((new["obs"] - expected).mean((0, 1))).max() < 4 * error
    place = Path(new.directory).parent
    assert place.exists() and not (Path(post.directory) / "predictions").exists()
    gc.disable()
    del new  # in no cycle: large arrays go at once
    gc.enable()
    assert not place.exists()
    with pytest.raises(drey.InputError, match="Rust"):
        post.predict({"county": ["Rust"], "floor": [0]})
    assert post.predict({"county": ["Rust"], "floor": [0]}, new_groups=True)["obs"].shape == (4, 100, 1)


def test_pandas(post):
    pytest.importorskip("pandas", reason="skipped: no pandas")
    table = post.to_pandas()
    assert list(table)[:3] == ["chain", "draw", "mu"] and len(table) == 400
    row = table[(table.chain == 3) & (table.draw == 7)].iloc[0]
    assert row["z[Linz]"] == post["z"][3, 7, 2]
    assert list(post.to_pandas(names="index")["z[2]"]) == list(table["z[Linz]"])
    with pytest.raises(drey.InputError, match="coords"):
        post.to_pandas(names="numbers")


def test_large_files_are_mapped(directory, post, monkeypatch):
    monkeypatch.setattr(arrays, "_MAPPED", 0)
    monkeypatch.setattr(arrays, "_BESIDE", 0)
    mapped = drey.open(directory)
    assert not mapped["z"].flags.writeable and mapped["z"].flags.aligned
    assert np.array_equal(mapped["z"], post["z"]) and not list(directory.parent.glob(".drey-*"))


def test_more_draws_than_were_read(tmp_path):
    drey.sample("eight-schools", chains=2, draws=20, warmup=100, seed=1, dir=tmp_path, progress=False)
    post = drey.open(tmp_path)
    before = post["mu"]
    subprocess.run([binary.path(), "extend", tmp_path, "--draws=10", "--quiet"], check=True, capture_output=True)
    again = drey.open(tmp_path)
    assert again["mu"].shape == (2, 30) and np.array_equal(again["mu"][:, :20], before)
    with pytest.raises(AttributeError, match="save_warmup=True"):
        post.warmup_posterior
    likelihood = post["log_likelihood"]["obs"]
    assert likelihood.shape == (2, 20, 8)


def test_groups(post, data):
    xarray = pytest.importorskip("xarray", reason="skipped: no xarray")
    assert isinstance(post, labelled.wanted()) and isinstance(post, drey.results.Posterior)
    assert post.posterior.z.dims == ("chain", "draw", "county") and list(post.posterior.county.values) == list(TOWNS)
    assert np.array_equal(post.posterior.z.sel(county="Linz"), post["z"][..., 2])
    assert post.posterior.attrs["inference_library"] == "drey"
    assert {"lp", "energy", "diverging", "tree_depth", "n_steps", "step_size", "acceptance_rate"} <= set(post.sample_stats)
    assert post.warmup_posterior.z.shape == (4, 500, 5) and "energy" in post.warmup_sample_stats
    assert np.array_equal(post.observed_data.obs, data["y"]) and post.observed_data.obs.dims == ("house",)
    assert set(post.constant_data) >= {"county", "floor"} and "y" not in post.constant_data
    assert post.constant_data.floor.dims == ("house",)
    for group, sites in {"prior": {"mu", "z"}, "prior_predictive": {"obs"}, "posterior_predictive": {"obs"}}.items():
        assert group in post and sites <= set(post[group])
    assert "no_such_group" not in post and not hasattr(post, "no_such_group")
    pickled, copied = pickle.loads(pickle.dumps(post)), copy.deepcopy(post)
    assert type(pickled) is labelled.wanted()
    for other in (pickled, copied):
        xarray.testing.assert_identical(other["posterior"], post["posterior"])
    copied.posterior["mu"][0, 0] = 99
    assert post.posterior.mu[0, 0] < 99


def test_groups_can_be_changed(directory):
    pytest.importorskip("xarray", reason="skipped: no xarray")
    post = drey.open(directory)
    post.posterior["double"] = 2 * post.posterior.mu
    post.posterior = post.posterior.assign(triple=3 * post.posterior.mu)
    assert {"double", "triple", "mu"} <= set(post.posterior.data_vars) and "triple" in post.copy()["posterior"]


def test_long_summaries():
    columns = "mean", "sd", "median", "q5", "q95", "ess_bulk", "ess_tail", "r_hat", "mcse_mean"
    summary = drey.results.Summary({"parameters": {f"x[{i}]": dict.fromkeys(columns, 1.0) for i in range(99)}})
    assert len(summary) == 99 and "x[59]" in repr(summary) and "x[60]" not in repr(summary) and "… 39 more" in summary._repr_html_()


def test_leave_one_out(post, directory):
    az = pytest.importorskip("arviz", reason="skipped: no ArviZ")
    assert list(az.compare({"a": drey.open(directory), "b": drey.open(directory)}).index) == ["a", "b"]
    told = json.loads(subprocess.run([binary.path(), "loo", post.directory, "--json"], capture_output=True, check=True).stdout)
    loo = az.loo(post, pointwise=True)
    if az.__version__.startswith("0."):
        assert loo.elpd_loo == pytest.approx(told["elpd_loo"], rel=1e-9)
        assert np.asarray(loo.pareto_k) == pytest.approx([row["pareto_k"] for row in told["rows"]], rel=1e-6)
        assert loo.se == pytest.approx(told["se"], rel=1e-9)
    else:  # which fits the tails of the weights in a way of its own, and divides by n - 1
        assert loo.elpd == pytest.approx(told["elpd_loo"], abs=told["se"] / 1000)
        assert loo.se == pytest.approx(told["se"] * np.sqrt(60 / 59), rel=1e-3)


def test_exports_for_arviz(post, directory, tmp_path):
    """ArviZ computes the figures that drey does from a file that drey wrote without a library for it."""
    az = pytest.importorskip("arviz", reason="skipped: no ArviZ")
    pytest.importorskip("h5netcdf", reason="skipped: no h5netcdf")

    def told(*command):
        return json.loads(subprocess.run([binary.path(), *command], capture_output=True, check=True).stdout)

    path = tmp_path / "run.nc"
    subprocess.run([binary.path(), "export", directory, f"--to={path}"], check=True, capture_output=True)
    read = az.from_netcdf(path, engine="h5netcdf")
    draws, parameters = read["posterior"], told("summary", directory, "--json")["parameters"]
    assert np.array_equal(draws["z"].sel(county="Linz"), post["z"][..., 2]) and read["sample_stats"]["diverging"].dtype == bool
    assert np.array_equal(read["warmup_posterior"]["z"], post["warmup_posterior"]["z"])
    assert list(read["constant_data"]["county"].values[:3]) == list(TOWNS[:3])
    for name in ("mu", "tau", "beta"):
        for key, figure in {
            "r_hat": az.rhat(draws[name]),
            "ess_bulk": az.ess(draws[name], method="bulk"),
            "ess_tail": az.ess(draws[name], method="tail", prob=(0.05, 0.95)),
        }.items():
            assert float(figure) == pytest.approx(parameters[name][key], rel=1e-8)
    loo, expected = az.loo(read), az.loo(post)  # test_leave_one_out compares that with drey's own
    assert loo.se == pytest.approx(expected.se, rel=1e-8)


def test_comparisons_keep_the_log_likelihood(directory, tmp_path):
    az = pytest.importorskip("arviz", reason="skipped: no ArviZ")
    pytest.importorskip("h5netcdf", reason="skipped: no h5netcdf")
    post = drey.open(directory)
    az.compare({"a": post, "b": drey.open(directory)})
    post.to_netcdf(tmp_path / "run.nc")
    read = az.from_netcdf(tmp_path / "run.nc")
    assert np.array_equal(read["log_likelihood"]["obs"], post.log_likelihood["obs"])
    del post["log_likelihood"]
    assert not hasattr(pickle.loads(pickle.dumps(post)), "log_likelihood")


def test_why_arviz_is_not_imported(directory, monkeypatch):
    """A package of another version than ArviZ expects, which raises an AttributeError: that is one of ArviZ's, not of the draws."""
    pytest.importorskip("xarray", reason="skipped: no xarray")

    def fail(module):
        raise AttributeError("module 'matplotlib.style' has no attribute 'core'")

    monkeypatch.setattr(labelled.importlib, "import_module", fail)
    with pytest.raises(drey.Error, match="^import (arviz|xarray) fails: AttributeError: module 'matplotlib.style' has no"):
        drey.open(directory).posterior


def test_tables_escape_names():
    columns = dict.fromkeys(drey.results.summary.statistics(0.9), 1.0)
    text = drey.results.Summary({"parameters": {"a[<b>&]": columns}, "labels": {"a[<b>&]": "<script>"}})._repr_html_()
    assert "&lt;script&gt;" in text and "<script>" not in text


# Plots of ArviZ 0.x, of ArviZ 1, and what they want to be told.
PLOTS = {
    "trace": ("plot_trace", "plot_trace_dist", {"var_names": ["mu", "sigma"]}),
    "ranks": ("plot_rank", "plot_rank", {"var_names": ["mu", "sigma"]}),
    "pairs": ("plot_pair", "plot_pair", {"var_names": ["mu", "sigma"]}),
    "energy": ("plot_energy", "plot_energy", {}),
    "predictive": ("plot_ppc", "plot_ppc_dist", {}),
}


def test_plots(post, tmp_path):
    az = pytest.importorskip("arviz", reason="skipped: no ArviZ")
    matplotlib = pytest.importorskip("matplotlib", reason="skipped: no Matplotlib")
    matplotlib.use("Agg")
    from matplotlib import pyplot as plt

    for name, (before, since, options) in PLOTS.items():
        getattr(az, before if az.__version__.startswith("0.") else since)(post, **options)
        plt.savefig(tmp_path / f"{name}.png")
        assert np.ptp(plt.imread(tmp_path / f"{name}.png")[..., :3]) > 0.5
        plt.close("all")


def test_arviz_is_not_imported_early(directory):
    code = f"""
import sys, drey
post = drey.open({str(directory)!r})
repr(post), post["mu"], post.summary(), post._repr_html_(), hasattr(post, "_private")
print([m for m in ("arviz", "xarray", "pandas") if m in sys.modules])
"""
    environment = {**os.environ, "PYTHONPATH": str(Path(drey.__file__).parents[1])}
    out = subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, text=True)
    assert out.stdout == "[]\n", out.stderr
