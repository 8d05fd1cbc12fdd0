"""drey.pymc.sample and as_default: pymc.sample's keywords and results."""

import inspect
import json
import subprocess
import sys
import types
import warnings

import numpy as np
import pytest

import drey
from drey import binary

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
pytensor = pytest.importorskip("pytensor", reason="skipped: no PyMC")
pd = pytest.importorskip("pandas", reason="skipped: no pandas")

HOURS = pd.date_range("2024-03-31", periods=4, freq="h", tz="Europe/Vienna")  # daylight saving time begins
MONTHS = pd.period_range("2024-01", periods=2, freq="M")
SERIES = np.array([1.0, 2, 4, 3])


@pytest.fixture(scope="module")
def model():
    with pm.Model(coords={"hour": HOURS, "month": MONTHS}) as m:
        series = pm.Data("series", SERIES, dims="hour")
        pull = pm.Normal("pull")
        pm.LogNormal("size[s=12, d=1]", dims="month")
        pm.Deterministic("twice", 2 * pull)
        pm.Normal("y", pull * series.mean(), 1, observed=series, dims="hour")
    return m


def test_result_is_that_of_pymc(model):
    extras = {"log_likelihood": True, "include_transformed": True}
    names = ["twice", "size[s=12, d=1]"]
    with model:
        idata = drey.pymc.sample(
            2000,
            tune=300,
            chains=2,
            cores=1,
            random_seed=1,
            var_names=names,
            discard_tuned_samples=False,
            idata_kwargs=extras,
        )
    assert type(idata).__name__ in ("DataTree", "InferenceData")
    posterior = idata["posterior"]
    assert set(posterior.data_vars) == {*names, "size[s=12, d=1]_log__"} and posterior.attrs["tuning_steps"] == 300
    assert idata["warmup_posterior"]["twice"].shape == (2, 300) and idata["sample_stats"]["diverging"].shape == (
        2,
        2000,
    )
    assert np.allclose(np.log(posterior["size[s=12, d=1]"].values), posterior["size[s=12, d=1]_log__"].values)
    # The posterior of pull is normal, with precision 1 + 4 × 2.5² = 26 and mean 2.5 × 10 / 26. The ESS is above 1000.
    pull = posterior["twice"].values / 2
    assert pull.mean() == pytest.approx(25 / 26, abs=4 / np.sqrt(26 * 1000))
    assert np.allclose(
        idata["log_likelihood"]["y"], -0.5 * (SERIES - 2.5 * pull[..., None]) ** 2 - 0.5 * np.log(2 * np.pi)
    )
    assert list(posterior.indexes["month"]) == list(MONTHS) and list(idata["observed_data"].indexes["hour"]) == list(
        HOURS
    )
    assert np.array_equal(idata["constant_data"]["series"], SERIES)


def test_initial_values_of_each_chain():
    with pm.Model() as m:
        pm.NormalMixture("x", [0.5, 0.5], [-50, 50], 1)
        scale = pm.HalfNormal("scale")
    starts = [{"x": 50, scale: 2}, {"x": -50, "scale_log__": 0}, {"x": -50}]
    idata = drey.pymc.sample(
        20, tune=0, step_size=0.1, initvals=starts, model=m, random_seed=np.random.default_rng(1), quiet=True
    )
    assert np.sign(idata["posterior"]["x"].mean("draw")).values.tolist() == [1, -1, -1]


@pytest.mark.parametrize(
    ("keywords", "message"),
    [
        ({"chians": 2}, "did you mean 'chains'"),
        ({"callback": print}, "callback= is not supported"),
        ({"return_inferencedata": False}, "no MultiTrace"),
        ({"step": types.SimpleNamespace()}, "step=SimpleNamespace is not supported"),
        ({"var_names": ["y"]}, "no free or deterministic variable 'y'"),
        ({"initvals": {"push": 1}}, "no free variable 'push'"),
        ({"initvals": [{}, {}], "chains": 3}, "2 entries for 3 chains"),
        ({"random_seed": -1}, "want a non-negative integer"),
    ],
)
def test_refusals(model, keywords, message):
    with pytest.raises(drey.InputError, match=message):
        drey.pymc.sample(model=model, **keywords)


def test_as_default(model, monkeypatch, recwarn):
    original = pm.sample
    library = types.ModuleType("library")
    library.sample = original  # from pymc import sample
    monkeypatch.setitem(sys.modules, "library", library)
    with pytest.raises(ZeroDivisionError), drey.pymc.as_default(chains=3, thin=1):
        with drey.pymc.as_default(chains=1):
            idata = library.sample(
                50, chains=2, model=model, nuts={"target_accept": 0.9}, nuts_sampler="nutpie", progressbar=False
            )
        assert pm.sample is not original and inspect.signature(pm.sample) == inspect.signature(original)
        raise ZeroDivisionError
    assert pm.sample is pm.sampling.mcmc.sample is library.sample is original
    assert idata["posterior"].attrs["inference_library"] == "drey" and idata["posterior"]["pull"].shape == (1, 50)
    assert "only one chain" in str(recwarn.pop(drey.warnings.RHatWarning).message)  # without a progress bar, too


def test_fallback():
    """PyTensor runs an operation in Python, which drey can't."""
    from pytensor.compile import ops
    from pytensor.tensor import dscalar

    doubled = (getattr(ops, "wrap_py", None) or ops.as_op)([dscalar], [dscalar])(lambda x: np.asarray(2 * x))
    with pm.Model(), drey.pymc.as_default(fallback=True, kernel="nuts"):
        pm.Normal("y", doubled(pm.Normal("x")), observed=1.0)
        own = {"draws": 20, "tune": 5, "chains": 1, "progressbar": False, "compute_convergence_checks": False}
        with drey.pymc.as_default(fallback=False), pytest.raises(drey.ModelError):
            pm.sample(**own)
        with pytest.raises(drey.OptionError, match="did you mean 'chains'"):
            pm.sample(chians=2)
        with pytensor.config.change_flags(mode="FAST_COMPILE"):
            with pytest.warns(drey.warnings.FallbackWarning, match="PyMC samples this model.*in JAX"):
                idata = pm.sample(**own)
            with pytest.warns(drey.warnings.FallbackWarning, match="step=Metropolis"):
                pm.sample(step=pm.Metropolis(), **own)
    assert idata["posterior"].attrs["inference_library"] == "pymc" and idata["posterior"]["x"].shape == (1, 20)


def test_tuning_steps_and_advised_starts():
    """The density is finite only near the initial point, which the jitter of eight coordinates leaves."""
    with pm.Model():
        x = pm.Normal("x", 0, 0.01, shape=8)
        pm.Potential("near", pm.math.switch(abs(x) < 0.1, 0, -np.inf))
        for init in ("feasible", "prior"):
            with warnings.catch_warnings():
                warnings.simplefilter("error", drey.warnings.IgnoredOptionWarning)
                idata = drey.pymc.sample(20, init=init, discard_tuned_samples=False, random_seed=1, quiet=True)
            assert idata["posterior"].attrs["tuning_steps"] == idata["warmup_posterior"].sizes["draw"] < 1000


def test_run_directory_keeps_data_and_coordinate_types(model, tmp_path):
    post = drey.sample(model, draws=20, seed=1, save=["size[s=12, d=1]"], dir=tmp_path / "run", progress=False)
    assert list(post) == ["size[s=12, d=1]"]
    post = drey.open(tmp_path / "run")
    assert post.posterior.indexes["month"].equals(MONTHS)
    hours = post.constant_data.indexes["hour"]
    assert hours.equals(HOURS) and str(hours.tz) == "Europe/Vienna"
    assert np.array_equal(post.constant_data["series"], SERIES)
    printed = subprocess.run(
        [binary.path(), "export", post.directory, "--data"], capture_output=True, check=True
    ).stdout
    assert "series" in json.loads(printed)["constant_data"]

    az = pytest.importorskip("arviz", reason="skipped: no ArviZ")
    pytest.importorskip("h5netcdf", reason="skipped: no h5netcdf")
    post.attrs = {"study": "pilot"}
    post.to_netcdf(tmp_path / "run.nc")
    read = az.from_netcdf(tmp_path / "run.nc")
    assert read.attrs == post.copy().attrs == {"study": "pilot"}
    assert read["posterior"]["month"].values.tolist() == ["2024-01", "2024-02"]


def test_results_join_trees():
    xr = pytest.importorskip("xarray", reason="skipped: no xarray")
    post = drey.sample("eight-schools", draws=20, seed=1, progress=False)
    if not isinstance(post, getattr(xr, "DataTree", ())):
        pytest.skip("skipped: needs ArviZ 1")
    tree = xr.DataTree.from_dict({"extra": xr.Dataset({"a": 1})})
    post.update(tree)
    assert "extra" in post and post["extra"]["a"] == 1
    tree.update(post)
    assert np.array_equal(tree["posterior"]["mu"], post["mu"]) and "sample_stats" in tree
    assert dict(post.items()).keys() == set(post) >= {"mu", "tau"}
