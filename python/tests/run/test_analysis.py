"""The analyses of a posterior agree with what NumPy computes from its draws."""

import os
from xml.etree import ElementTree

import numpy as np
import pytest

import drey

pd = pytest.importorskip("pandas", reason="skipped: no pandas")

DAYS = 60
QUICK = {"chains": 2, "draws": 200, "seed": 1, "progress": False}


@pytest.fixture(scope="module")
def data():
    random = np.random.default_rng(1)
    table = pd.DataFrame({"price": random.uniform(0, 10, DAYS), "shop": ["Enns, Nord", "Linz"] * (DAYS // 2)})
    table["y"] = 5 - 0.5 * table.price + 2 * (table.shop == "Linz") + random.normal(0, 0.5, DAYS)
    return table


@pytest.fixture(scope="module")
def post(data):
    return drey.formula("y ~ price + shop", data, **QUICK)


@pytest.fixture(scope="module")
def series():
    y = 0.1 * np.arange(DAYS) + np.random.default_rng(2).normal(0, 0.2, DAYS)
    return drey.formula("y ~ day", pd.DataFrame({"day": pd.date_range("2024-01-01", periods=DAYS), "y": y}), **QUICK)


def test_effects(post, data):
    draws = post.to_pandas()
    table = post.effects("price", values=[1, 3], at={"shop": "Linz"}, prob=0.8)
    assert list(table) == ["outcome", "price", "mean", "q10", "q90", "change", "change_q10", "change_q90"]
    assert list(table.price) == [1, 3] and np.isnan(table.change[0])
    assert table["mean"][1] == pytest.approx((draws.Intercept + 3 * draws.price + draws["shop[Linz]"]).mean())
    assert table.change_q90[1] == pytest.approx((2 * draws.price).quantile(0.9))
    slopes = post.effects("price", by="shop", slopes=True)
    assert list(slopes.shop) == ["Enns, Nord", "Linz"] and slopes.attrs["rows"] == len(data)
    assert list(slopes.change / slopes.step) == pytest.approx([draws.price.mean()] * 2)
    assert post.effects("shop", values=["Enns, Nord", "Linz"]).change[1] == pytest.approx(draws["shop[Linz]"].mean())
    with pytest.raises(drey.InputError, match="prize"):
        post.effects("prize")


def test_survival_times():
    # One subject dies each day, so both arms have about S(t) = 1 - t / 200.
    rows = {"day": np.arange(1.0, 201), "arm": np.arange(200) % 2}
    fit = drey.formula("Surv(day) ~ arm", rows, **QUICK)
    table = fit.effects("arm", times=[50, 100])
    assert list(table.outcome[::2]) == ["P(day > 50)", "P(day > 100)", "RMST(day, 100)"]
    assert list(table["mean"][::2]) == pytest.approx([0.75, 0.5, 75], rel=0.05)
    assert fit.prediction_table({"arm": [1]}, times=100).day_survival_100_mean[0] == pytest.approx(table["mean"][3])


def test_contrasts_and_slopes(post, data):
    draws = post.to_pandas()
    table = post.contrasts("shop", prob=0.95)
    assert list(table.contrast) == ["Linz - Enns, Nord"] and table.probability[0] == 1
    assert table["q2.5"][0] == pytest.approx(draws["shop[Linz]"].quantile(0.025))
    low = draws.Intercept + draws.price + draws["shop[Linz]"] / 2
    ratios = post.contrasts("price", values=[1, 2], measure="ratio", marginal_means=True)
    assert ratios["mean"][0] == pytest.approx((1 + draws.price / low).mean())
    assert post.effects("price", values=[1], marginal_means=True)["mean"][0] == pytest.approx(low.mean())
    slopes = post.slopes("price", by="shop")
    assert list(slopes.shop) == ["Enns, Nord", "Linz"] and slopes["mean"][1] == pytest.approx(draws.price.mean())
    assert "Linz - Enns, Nord" in texts(post.plot_contrasts("shop"))
    assert "Enns, Nord" in post.plot_slopes("price", by="shop").svg
    with pytest.raises(drey.InputError, match="no odds ratio"):
        post.contrasts("shop", measure="odds-ratio")


def test_hypothesis_and_r2(post, data):
    draws = post.to_pandas()
    table = post.hypothesis("-price > 0.5", ["shop[Linz] / sigma"], prob=0.8)
    assert table.probability[0] == pytest.approx((draws.price < -0.5).mean()) and np.isnan(table.probability[1])
    assert table.q90[1] == pytest.approx((draws["shop[Linz]"] / draws.sigma).quantile(0.9))
    with pytest.raises(drey.InputError, match="prize"):
        post.hypothesis("prize > 0")
    fit = post.predict(expected=True)["y_expected"].reshape(-1, DAYS)
    r2 = fit.var(1) / (fit.var(1) + (data.y.to_numpy() - fit).var(1))
    assert post.r2().set_index("statistic")["mean"]["R2"] == pytest.approx(r2.mean())
    assert "-price > 0.5" in texts(post.plot_hypothesis("-price > 0.5")) and "R2" in post.plot_r2().svg


def test_intervals_of_any_probability(post):
    draws, summary = post.to_pandas(), post.summary(0.95)
    assert summary["shop[Linz]"]["q97.5"] == pytest.approx(draws["shop[Linz]"].quantile(0.975))
    assert "q2.5" in repr(summary) and "label" not in summary["shop[Linz]"]
    table = post.prediction_table(pd.DataFrame({"price": [None, 2.0], "shop": "Enns, Nord"}), expected=True, prob=0.5)
    assert np.isnan(table.y_expected_mean[0])
    assert table.y_expected_q75[1] == pytest.approx((draws.Intercept + 2 * draws.price).quantile(0.75), rel=1e-5)


def test_prediction_table(post, data):
    rows = pd.DataFrame({"price": [1.0, 9.0], "shop": "Linz"}, index=["cheap", "dear"])
    table = post.prediction_table(rows)
    assert table[["price", "shop"]].equals(rows)
    assert list(table.y_mean) == pytest.approx(post.predict(rows)["y"].mean((0, 1)), rel=1e-5)
    assert list(post.prediction_table().shop) == list(data.shop)


def test_forecast(series):
    table = series.forecast(3)
    assert list(table.day) == list(pd.date_range("2024-03-01", periods=3))
    truth = 0.1 * (DAYS + np.arange(3))
    assert np.all((table.y_q5 < truth) & (truth < table.y_q95))


def texts(plot):
    return " ".join(ElementTree.fromstring(plot._repr_svg_()).itertext())


def test_plots(post, series, tmp_path):
    before = sorted(os.listdir(post.directory))
    trace = texts(post.plot("trace", sites="sigma"))
    assert "sigma" in trace and "price" not in trace
    assert "price" in texts(post.plot(x="price")) and "price" in texts(post.plot_effects("price"))
    assert "price" in texts(post.plot(x="price", data={"price": [1, 2, 3], "shop": ["Linz"] * 3}))
    assert "2024" in texts(series.plot("forecast", ahead=5))
    post.plot("check").save(tmp_path / "check.png")
    assert (tmp_path / "check.png").read_bytes().startswith(b"\x89PNG")
    assert sorted(os.listdir(post.directory)) == before
    with pytest.raises(drey.InputError, match="needs ahead="):
        series.plot("forecast")
    with pytest.raises(drey.InputError, match='^kind="trace" has no x'):
        post.plot("trace", x="price")


def test_report(post, tmp_path):
    report = post.report(tmp_path / "r.html", title="Prices & shops")
    assert "Prices &amp; shops" in report.html and (tmp_path / "r.html").read_text(encoding="utf-8") == report.html
    assert "Prices &amp;amp; shops" in report._repr_html_()


def test_sensitivity(post, data):
    assert post.sensitivity().loc["price", "prior"] < 0.05
    pulled = drey.formula("y ~ price + shop", data, priors={"price": "Normal(0, 0.03)"}, **QUICK)
    assert pulled.sensitivity("price").loc["price", "prior"] > 0.05


def test_sample_each(data):
    sets = dict(iter(data.groupby("shop"))) | {"broken": {"y": [1.0, 2.0]}}
    table = drey.sample_each("y ~ price", sets, **QUICK | {"chains": 1})
    for shop, rows in data.groupby("shop"):
        row = table.loc[(shop, "price")]
        assert row["mean"] == pytest.approx(np.polyfit(rows.price, rows.y, 1)[0], abs=4 * row["mcse_mean"])
        assert "chains=4" in row["problem"]
    (problem,) = table.loc["broken", "problem"]
    assert "price" in problem
    grouped = drey.sample_each("y ~ price", data.groupby("shop"), **QUICK)
    assert list(grouped.index.unique("dataset")) == ["Enns, Nord", "Linz"]
    with pytest.raises(drey.InputError, match="chains=0"):
        drey.sample_each("y ~ price", sets, chains=0)
    with pytest.raises(drey.Error, match="did not converge"):
        drey.sample_each("y ~ price", data.groupby("shop"), require_convergence=True, **QUICK | {"draws": 20})


@pytest.mark.filterwarnings("ignore::drey.warnings.DataSetWarning")
def test_sample_each_of_a_python_model():
    pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    normal = drey.LogDensity(lambda values, data: -0.5 * ((data["y"] - values["mu"]) ** 2).sum(), {"mu": ()})
    table = drey.sample_each(normal, [{"y": np.full(25, mean)} for mean in (1.0, 7.0)], **QUICK)
    assert np.all(np.abs(table["mean"] - [1, 7]) < 4 * table["mcse_mean"])

    def model(y, scale):
        import numpyro

        mu = numpyro.sample("mu", numpyro.distributions.Normal())
        numpyro.sample("obs", numpyro.distributions.Normal(mu, scale), obs=y)

    with pytest.raises(drey.InputError, match="can vary"):
        drey.sample_each(model, [{"y": np.ones(3), "z": np.ones(3)}], scale=1.0, **QUICK)
