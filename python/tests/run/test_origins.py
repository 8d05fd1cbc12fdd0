"""Models in Python predict other data with their own functions, and are drawn from before they are sampled."""

import copy
import mmap

import numpy as np
import pytest

import drey
from drey.results import labelled

GROUP, X = np.repeat([0, 1, 2], 20), np.tile(np.linspace(-1, 1, 20), 3)
Y = np.array([0.0, 1.0, -1.0])[GROUP] + 2 * X + np.tile([-0.3, 0.3], 30)
NEW = {"x": np.array([0.0, 1.0]), "group": np.array([1, 2])}
OPTIONS = {"chains": 2, "draws": 300, "seed": 1, "progress": False}


@pytest.fixture(scope="module")
def pymc():
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    with pm.Model(coords={"city": ["Graz", "Linz", "Wien"], "row": np.arange(60)}) as model:
        x, group = pm.Data("x", X, dims="row"), pm.Data("group", GROUP, dims="row")
        level, slope = pm.Normal("level", 0, 2, dims="city"), pm.Normal("slope", 0, 2)
        pm.Normal("y", level[group] + slope * x, 0.3, observed=pm.Data("seen", Y), dims="row")
    return model, drey.sample(model, **OPTIONS)


@pytest.fixture(scope="module")
def numpyro():
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    normal = numpyro.distributions.Normal

    def model(x, group, cities, y=None):
        with numpyro.plate("city", cities):
            level = numpyro.sample("level", normal(0, 2))
        slope = numpyro.sample("slope", normal(0, 2))
        with numpyro.plate("row", len(x)):
            numpyro.sample("y", normal(level[group] + slope * x, 0.3), obs=y)

    return model, drey.sample(model, X, GROUP, 3, y=Y, **OPTIONS)


def expected(post):
    return post["level"][..., NEW["group"]] + post["slope"][..., None] * NEW["x"]


@pytest.mark.parametrize("which", ["pymc", "numpyro"])
def test_predictions(which, request):
    _, post = request.getfixturevalue(which)
    new = post.predict(NEW)
    assert new["y"].shape == (2, 300, 2) and "predictions" in repr(new)
    error = 0.3 / np.sqrt(600)  # of a mean of so many draws
    assert np.abs((new["y"] - expected(post)).mean((0, 1))).max() < 5 * error
    assert new.summary()["y[0]"]["mean"] == pytest.approx(new["y"][..., 0].mean()) and "nan" not in repr(new.summary())
    assert np.array_equal(copy.deepcopy(new)["y"], new["y"])
    again = post.predict({k: x.tolist() for k, x in NEW.items()})
    assert np.array_equal(again["y"], new["y"])
    with pytest.raises(drey.InputError, match="'price' is none of"):
        post.predict({"price": [1]})
    with pytest.raises(drey.InputError, match="does not have the model"):
        drey.open(post.directory).predict(NEW)
    with pytest.raises(drey.InputError, match="predict from the run itself"):
        new.predict(NEW)


@pytest.mark.parametrize("which", ["pymc", "numpyro"])
def test_predictions_in_blocks(which, request, monkeypatch):
    _, post = request.getfixturevalue(which)
    monkeypatch.setattr("drey.origins.blocks.BLOCK_BYTES", 8 * 2 * 60 * 110)
    wide = {"x": np.linspace(-300, 300, 60), "group": GROUP}  # so that a draw in the wrong place is far off
    y = post.predict(wide)["y"]
    assert y.shape == (2, 300, 60) and isinstance(y.base, mmap.mmap)
    noise = y - post["level"][..., GROUP] - post["slope"][..., None] * wide["x"]
    assert noise.std() == pytest.approx(0.3, rel=0.02)
    assert abs(np.corrcoef(noise[:, :110].ravel(), noise[:, 110:220].ravel())[0, 1]) < 0.05
    assert not isinstance(post.predict(NEW)["y"].base, mmap.mmap)  # the new rows decide, and not the fitted ones


def test_subsampled_loo():
    """An array of observations, of which a third are masked."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    normal = numpyro.distributions.Normal
    y = np.random.default_rng(1).normal(np.arange(12), 1, (50, 12))

    def model(y, seen):
        level = numpyro.sample("level", normal(0, 10).expand([12]).to_event(1))
        with numpyro.plate("row", 50, dim=-2), numpyro.plate("column", 12), numpyro.handlers.mask(mask=seen):
            numpyro.sample("y", normal(level, 1), obs=y)

    post = drey.sample(model, y, np.arange(600).reshape(50, 12) % 9 > 2, seed=1, progress=False)
    whole = post.loo()
    with pytest.warns(drey.warnings.LOOWarning, match=f"a random 100 of the {len(whole.pointwise)} observations"):
        some = post.loo(subsample=100)
    assert len(some.pointwise) == 100 and np.isin(some.pointwise.elpd.round(9), whole.pointwise.elpd.round(9)).all()
    assert some.elpd == pytest.approx(whole.elpd, abs=5)  # the plug-in alone is about 12 higher, one for each level
    assert post.loo(subsample=500).elpd == whole.elpd


def test_models_stay_as_they_are(pymc):
    model, post = pymc
    post.predict({**NEW, "row": ["a", "b"]})
    assert np.array_equal(model["x"].get_value(), X) and len(model.coords["row"]) == 60
    pytest.importorskip("xarray")
    assert list(post.predict({**NEW, "row": ["a", "b"]}).predictions.row.values) == ["a", "b"]


def test_values_of_each_row():
    """New rows have none, and get some from the model if that is wanted."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    normal = numpyro.distributions.Normal

    def model(x, y=None):
        with numpyro.plate("row", len(x)):
            own = numpyro.sample("own", normal(0, 1))
            numpyro.sample("y", normal(x + own, 1), obs=y)

    post = drey.sample(model, X, y=X, **OPTIONS)
    with pytest.raises(drey.InputError, match="^own: .*new_groups=True"):
        post.predict({"x": [100.0, 200.0]})
    new = post.predict({"x": [100.0, 200.0]}, new_groups=True)
    assert np.abs(new["y"].mean((0, 1)) - [100, 200]).max() < 5 * np.sqrt(2 / 600)


def test_pymcs_documented_call(pymc):
    pytest.importorskip("arviz", reason="skipped: no ArviZ")
    import pymc as pm

    model, post = pymc
    post = drey.open(post.directory)
    assert post.constant_data.x.dims == ("row",) and set(post.constant_data.data_vars) >= {"x", "group"}
    with model:
        try:
            pm.set_data({**NEW, "seen": np.zeros(2)}, coords={"row": [100, 101]})
            out = pm.sample_posterior_predictive(post, extend_inferencedata=True, predictions=True, random_seed=1, progressbar=False)
        finally:
            pm.set_data({"x": X, "group": GROUP, "seen": Y}, coords={"row": np.arange(60)})
    assert out is post and list(post.predictions.row.values) == [100, 101]
    assert np.abs((post.predictions.y.values - expected(post)).mean((0, 1))).max() < 5 * 0.3 / np.sqrt(600)
    assert drey.sample(model, **OPTIONS | {"draws": 10})["slope"].shape == (2, 10)  # PyMC 5 has listed y twice


def test_names_are_not_those_of_arviz():
    """Functions of ArviZ and PyMC use private attributes of what they take for their own."""
    pytest.importorskip("arviz", reason="skipped: no ArviZ")
    theirs = {name for name in dir(labelled.wanted()) if name.startswith("_") and not name.startswith("__")}
    ours = {name for cls in (drey.results.Posterior,) for name in vars(cls) if name.startswith("_") and not name.startswith("__")}
    assert ours & theirs <= {"_repr_html_", "_abc_impl"}


def test_context():
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    with pytest.raises(drey.InputError, match="which model.*with model"):
        drey.sample()
    with pm.Model():
        pm.Normal("y", pm.Normal("mu", 3, 1), 1, observed=[1.0, 2.0])
        before = drey.prior(progress=False)
        assert set(drey.sample(**OPTIONS)) == {"mu"}
    assert before["y"].shape == (4, 1000, 2) and abs(before["mu"].mean() - 3) < 5 / np.sqrt(4000)


def test_prior():
    before = drey.prior("eight-schools", progress=False)
    assert set(before) == {"mu", "tau", "theta", "obs"} and before["obs"].shape == (4, 1000, 8)
    assert set(before["prior_predictive"]) == {"obs"} and "posterior" not in before


def test_prior_in_python_takes_seed_and_draws():
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    with pm.Model() as model:  # only NumPy can draw it
        pm.CustomDist("x", logp=lambda x: -x * x / 2, random=lambda rng=None, size=None: rng.normal(size=size))
    first, again = (drey.prior(model, seed=3, draws=7, progress=False) for _ in range(2))
    assert isinstance(first, drey.results.held.Held) and first["x"].shape == (4, 7)
    np.testing.assert_array_equal(first["x"], again["x"])
    for name, value in ("draws", 0), ("draws", -1), ("draws", 2.9), ("seed", -1):
        with pytest.raises(drey.InputError, match=f"{name}={value}: want a whole number"):
            drey.prior(model, progress=False, **{name: value})


def test_bambi(monkeypatch):
    """Its intercept is that where the covariates are 0, which PyMC's model has where they have their means."""
    bambi = pytest.importorskip("bambi", reason="skipped: no bambi")
    pd = pytest.importorskip("pandas")
    table = pd.DataFrame({"y": Y, "x": X + 7, "city": np.array(["Graz", "Linz", "Wien"])[GROUP]})
    model = bambi.Model("y ~ x + city", table)
    post = drey.sample(model, **OPTIONS)
    design = np.column_stack([np.ones(60), table.x, GROUP == 1, GROUP == 2])
    exact, *_ = np.linalg.lstsq(design, Y, rcond=None)  # bambi's priors are wide
    summary = post.summary()
    for name, value in zip(["Intercept", "x", "city[Linz]", "city[Wien]"], exact, strict=True):
        assert abs(summary[name]["mean"] - value) < 5 * summary[name]["mcse_mean"] + 0.05 * summary[name]["sd"], name
    assert post.log_likelihood["y"].shape == (2, 300, 60)
    rows = table.iloc[:3]
    want = model.predict(post, kind="response", data=rows, inplace=False).posterior_predictive["y"].mean()
    assert abs(post.predict(rows)["y"].mean() - float(want)) < 5 * 0.3 / np.sqrt(600)
    whole = post.predict(rows)["mu"]
    monkeypatch.setattr("drey.origins.blocks.BLOCK_BYTES", 10_000)
    assert np.allclose(post.predict(rows)["mu"], whole) and not post.predict(rows)["mu"].flags.writeable
