"""Cross-validation by refits agrees with the closed form, and calibration tells a right model from a wrong one."""

import warnings

import numpy as np
import pytest

import drey

pd = pytest.importorskip("pandas", reason="skipped: no pandas")

Y = np.array([1.2, -0.3, 2.1, 0.8, 1.9, 2.6])
GROUPS = np.array(list("ccabab"))
QUICK = {"chains": 1, "draws": 2000, "seed": 1, "progress": False}
TOLERANCE = 0.15  # 4 Monte Carlo errors of the least certain row, at an ESS of 700


def exact(kept):
    """The log density of each row given those that kept(row) selects, for y ~ normal(mu, 1) and mu ~ normal(0, 2)."""
    precision = np.array([0.25 + kept(i).sum() for i in range(len(Y))])
    mean, variance = np.array([Y[kept(i)].sum() for i in range(len(Y))]) / precision, 1 + 1 / precision
    return -((Y - mean) ** 2) / (2 * variance) - np.log(2 * np.pi * variance) / 2


def stan(mean):
    text = f"data {{ vector[6] y; }} parameters {{ real mu; }} model {{ mu ~ normal(0, 2); y ~ normal({mean}, 1); }}"
    return drey.sample(text, data={"y": Y}, **QUICK)


@pytest.fixture(scope="module")
def right():
    return stan("mu")


@pytest.fixture(scope="module")
def wrong():
    return stan("mu - 20")


def test_kfold(right):
    result = right.kfold(by="g", data=pd.DataFrame({"g": GROUPS, "other": [object()] * 6}))
    assert (result.method, result.refits, list(result.pointwise.fold)) == ("kfold", 3, [0, 0, 1, 2, 1, 2])
    assert list(result.pointwise.elpd) == pytest.approx(exact(lambda i: GROUPS != GROUPS[i]), abs=TOLERANCE)
    assert result.elpd == pytest.approx(result.pointwise.elpd.sum()) and "elpd_kfold" in repr(result)
    future = right.kfold(time="row", initial=4)
    assert list(future.pointwise.elpd) == pytest.approx(exact(lambda i: np.arange(6) < i)[4:], abs=TOLERANCE)
    with pytest.raises(drey.InputError, match="only 6 observations"):
        right.kfold(7)


def test_kfold_after_dropped_rows():
    table = pd.DataFrame({"y": Y, "Body Mass": [1, np.nan, 2, 3, 4, 5], "g": GROUPS})
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # a row is dropped, and five say little
        post = drey.sample("y ~ body_mass", data=table, chains=1, draws=200, seed=1, progress=False)
        result = post.kfold(by="g", data=table.assign(other=object()))
    assert list(result.pointwise.fold) == [0, 1, 2, 1, 2]


@pytest.mark.filterwarnings("ignore::drey.warnings.LOOWarning")
def test_loo_refit():
    post = drey.formula("y ~ x", {"y": [*Y, 9.0], "x": [0.0] * 6 + [1.0]}, **QUICK)
    psis, refitted = post.loo(), post.loo(refit=True)
    assert "refit=True" in psis.warnings[0] and not psis.pointwise.refit.any()
    assert refitted.pointwise.refit.iloc[6] and refitted.refits == refitted.pointwise.refit.sum()
    assert not any("Pareto" in warning for warning in refitted.warnings)


@pytest.mark.filterwarnings("ignore::drey.warnings.PriorDataConflictWarning")
def test_compare(right, wrong):
    table = drey.compare({"wrong": wrong, "right": right}, folds=3)
    assert list(table.index) == ["right", "wrong"] and table.elpd["right"] == right.kfold(3).elpd
    assert drey.compare({"wrong": wrong, "right": right}).elpd["right"] == right.loo().elpd
    with pytest.raises(drey.InputError, match="want a posterior"):
        drey.compare({"right": right, "text": "runs/a"})


def test_subsample():
    rng = np.random.default_rng(1)
    x = rng.normal(size=400)
    data = {"x": x, "y": x + rng.normal(size=400)}
    fits = {name: drey.formula(f"y ~ {name}", data, **QUICK) for name in ["x", "1"]}
    with pytest.warns(drey.warnings.LOOWarning, match="a random 100 of the 400 observations"):
        estimate, table = fits["x"].loo(subsample=100), drey.compare(fits, subsample=100)
    assert len(estimate.pointwise) == 100 and table.elpd["x"] == estimate.elpd
    assert "subsampling standard error of elpd_diff" in table.warnings["1"]


def test_compare_refuses_unlike_scores():
    data = pd.DataFrame({"y": [0, 1, 2, 3, 1, 0, 4, 2]})
    fits = {family: drey.formula("y ~ 1", data, family=family, seed=1) for family in ["poisson", "gaussian"]}
    with pytest.raises(drey.InputError, match=r"^poisson and gaussian can't be compared: .* by a probability"):
        drey.compare(fits)


def test_hypothesis_of_stan(right):
    assert right.hypothesis("mu > 1").probability[0] == pytest.approx(np.mean(right["mu"] > 1))


def test_calibrate(right, wrong, tmp_path):
    result = right.calibrate(30)
    assert result.passed and list(result.table.index) == ["mu", "log likelihood"] and result.verdict in repr(result)
    result.plot.save(tmp_path / "ranks.png")
    assert (tmp_path / "ranks.png").read_bytes().startswith(b"\x89PNG") and "mu: rank ECDF" in result.plot.svg
    flagged = wrong.calibrate(30, generator=right)
    assert not flagged.passed and flagged.table.problem["mu"] == "too high"


def test_numpyro():
    """The programs of an exported model are rewritten, where those of other models are traced again."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    from numpyro.distributions import Normal

    def model(y):
        mu = numpyro.sample("mu", Normal(0, 2))
        with numpyro.plate("row", 6):
            numpyro.sample("y", Normal(mu, 1), obs=y)

    post = drey.sample(model, y=Y, **QUICK)
    assert list(post.kfold().pointwise.elpd) == pytest.approx(exact(lambda i: np.arange(6) != i), abs=TOLERANCE)
    assert post.hypothesis("exp(mu)")["mean"][0] == pytest.approx(np.exp(post["mu"]).mean())
    result = post.calibrate(50)
    assert result.passed and result.table.contraction["mu"] > 0.9


@pytest.mark.filterwarnings("ignore::drey.warnings.PriorDataConflictWarning")
def test_pymc():
    """Two sites observe the same zeros, so their values alone do not identify their columns."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")

    def fit(shift):
        with pm.Model() as model:
            pm.Normal("y", pm.Normal("mu", 0, 2) + shift, 1, observed=pm.Data("seen", np.zeros(20)))
            pm.Poisson("count", pm.LogNormal("rate", 1, 1), observed=np.zeros(20, int))
        return drey.sample(model, **QUICK | {"draws": 500})

    right = fit(0)
    result = right.calibrate(50)
    assert result.passed and (result.table.contraction[["mu", "rate"]] > 0.9).all()
    assert fit(-5).calibrate(30, generator=right).table.problem.to_dict()["mu"] == "too high"


@pytest.mark.filterwarnings("ignore::drey.warnings.DataSetWarning")
def test_other_values_of_pymc_data():
    """Given x and y, the slope's posterior is normal with precision 1 + x·x and mean x·y / precision."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    sets = {k: {"x": np.linspace(-1, 1, 20) * k, "seen": np.linspace(-2, 3, 20) + k} for k in (1, 3)}
    means = [data["x"] @ data["seen"] / (1 + data["x"] @ data["x"]) for data in sets.values()]
    with pm.Model() as model:
        x = pm.Data("x", np.zeros(20))
        pm.Normal("y", pm.Normal("slope") * x, 1, observed=pm.Data("seen", np.zeros(20)), shape=x.shape)
        for data, mean in zip(sets.values(), means, strict=True):
            pm.set_data(data)
            post = drey.sample(**QUICK | {"draws": 500})
            assert post.summary()["slope"]["mean"] == pytest.approx(mean, abs=4 * post.summary()["slope"]["mcse_mean"])
            assert np.array_equal(post.observed_data["y"], data["seen"])
            assert np.allclose(post.predict()["y"].mean((0, 1)), mean * data["x"], atol=0.25)  # 5 MCSE
    table = drey.sample_each(model, sets, **QUICK)
    assert np.all(np.abs(table["mean"] - means) < 4 * table["mcse_mean"])
    pm.set_data({"x": np.zeros(20)}, model)  # calibration keeps the predictors of the run
    result = post.calibrate(50)
    assert result.passed and result.table.contraction["slope"] > 0.9


def test_a_changed_global_of_a_pymc_model():
    """Neither the export nor the log density that it is checked against may be that of the first fit."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    centre = [0.0]
    with pm.Model():
        pm.CustomDist("x", logp=lambda x: -0.5 * (x - centre[0]) ** 2)
        for centre[0] in (0.0, 5.0, -5.0):
            draws = drey.pymc.sample(200, random_seed=1, quiet=True)["posterior"]["x"]
            assert abs(draws.mean() - centre[0]) < 0.3  # 4 MCSE at an ESS of 200
