"""One small analysis with each library that builds on PyMC, and with Meridian.

A case is a generator. It imports its library and makes its data, and yields a function that fits the model with the
keywords of pymc.sample and returns the posterior. It then does what users do next: plots, predictions, the optimiser,
save and load. The data are simulated with fixed seeds.
"""

import numpy as np
import pandas as pd


def same_draws(a, b):
    assert set(a.data_vars) == set(b.data_vars)
    for name in a.data_vars:
        np.testing.assert_allclose(a[name], b[name], rtol=1e-6, err_msg=name)


def draw(figure, directory):
    """Renders a Matplotlib figure, which must not be blank."""
    from matplotlib import pyplot as plt

    figure.savefig(directory / "plot.png", dpi=40)
    assert np.ptp(plt.imread(directory / "plot.png")[..., :3]) > 0.5
    plt.close("all")


def correlation(a, b):
    return np.corrcoef(np.ravel(a), np.ravel(b))[0, 1]


def sales(regions, weeks):
    """Weekly sales that respond to two channels, with carry-over and saturation."""
    rng = np.random.default_rng(1)
    frames = []
    for i, region in enumerate(regions):
        spend = rng.gamma(1.0, 100, (weeks, 2)) * (rng.random((weeks, 2)) < 0.7)
        carried = np.stack(
            [np.convolve(spend[:, c], rate ** np.arange(4))[:weeks] for c, rate in enumerate((0.5, 0.2))], axis=1
        )
        price = rng.normal(size=weeks)
        y = (1 + i / 2) * (500 + np.tanh(carried / 250) @ [400, 250] - 30 * price + rng.normal(0, 40, weeks))
        columns = {"region": region, "tv": spend[:, 0], "search": spend[:, 1], "price": price, "y": y}
        frames.append(pd.DataFrame({"date": pd.date_range("2023-01-02", periods=weeks, freq="W-MON"), **columns}))
    return pd.concat(frames, ignore_index=True)


def _media_mix(directory, data, dims):
    from pymc_marketing.mmm import MMM, GeometricAdstock, LogisticSaturation

    x, y = data.drop(columns="y"), data["y"]
    columns = {
        "date_column": "date",
        "channel_columns": ["tv", "search"],
        "control_columns": ["price"],
        "target_column": "y",
    }
    mmm = MMM(
        **columns, dims=dims, adstock=GeometricAdstock(l_max=4), saturation=LogisticSaturation(), yearly_seasonality=1
    )
    mmm.build_model(x, y)
    mmm.sample_prior_predictive(x, y, samples=20, random_seed=1)  # so that fit has to join two results

    def fit(**keywords):
        return mmm.fit(x, y, target_accept=0.9, **keywords)["posterior"].to_dataset()[
            [v.name for v in mmm.model.free_RVs]
        ]

    yield fit
    predicted = mmm.sample_posterior_predictive(x, random_seed=1, progressbar=False)["y"].mean("sample")
    for region, rows in data.groupby("region") if dims else [(None, data)]:
        assert correlation(predicted.sel(region=region) if dims else predicted, rows["y"]) > 0.9
    draw(mmm.plot.posterior_predictive()[0], directory)
    start = data["date"].max() + pd.Timedelta(weeks=1)
    budgets, outcome = mmm.budget_optimizer(start, start + pd.Timedelta(weeks=4)).allocate_budget(total_budget=300)
    assert outcome.success and abs(float(budgets.sum()) - 300) < 0.01
    assert float(budgets.sel(channel="tv").sum()) > float(budgets.sel(channel="search").sum())
    mmm.save(str(directory / "mmm.nc"))
    same_draws(MMM.load(str(directory / "mmm.nc")).idata["posterior"], mmm.idata["posterior"])


def mmm_national(directory):
    yield from _media_mix(directory, sales(["all"], 104).drop(columns="region"), None)


def mmm_regional(directory):
    yield from _media_mix(directory, sales(["north", "south", "west"], 78), ("region",))


def lifetime_value(directory):
    from matplotlib import pyplot as plt
    from pymc_marketing import clv

    rng, n = np.random.default_rng(1), 500
    age, rate, purchases = rng.uniform(20, 40, n), rng.gamma(1.0, 0.25, n), rng.geometric(rng.beta(1.5, 5, n))
    times = [
        t[t < end]
        for t, end in (
            (np.cumsum(rng.exponential(1 / r, k)), end) for r, k, end in zip(rate, purchases, age, strict=True)
        )
    ]
    data = pd.DataFrame(
        {"customer_id": range(n), "frequency": map(len, times), "recency": [t.max(initial=0) for t in times], "T": age}
    )
    model = clv.BetaGeoModel()
    yield lambda **keywords: model.fit(data, **keywords)["posterior"].to_dataset()[["a", "b", "alpha", "r"]]
    expected = model.expected_purchases(data, future_t=10).mean(("chain", "draw"))
    alive = np.array([len(t) for t in times]) < purchases
    assert correlation(expected, rate * alive) > 0.4
    clv.plot_probability_alive_matrix(model, max_frequency=5, max_recency=10)
    draw(plt.gcf(), directory)
    model.save(str(directory / "clv.nc"))
    same_draws(clv.BetaGeoModel.load(str(directory / "clv.nc")).idata["posterior"], model.idata["posterior"])


def causalpy(directory):
    import arviz as az
    import causalpy as cp

    rng = np.random.default_rng(1)
    controls = pd.DataFrame(20 + rng.normal(size=(100, 5)).cumsum(axis=0), columns=list("abcde"))
    data = controls.assign(
        treated=controls @ [0.4, 0.3, 0.1, 0.1, 0.1] + rng.normal(0, 0.3, 100) + 3 * (np.arange(100) >= 70)
    )
    results = []

    def fit(**keywords):
        model = cp.pymc_models.WeightedSumFitter(sample_kwargs=keywords)
        results.append(
            cp.SyntheticControl(data, 70, control_units=list("abcde"), treated_units=["treated"], model=model)
        )
        return results[0].idata.posterior[["beta", "y_hat_sigma"]]

    yield fit
    (result,) = results
    assert abs(float(result.post_impact.mean()) - 3) < 0.5
    assert len(result.effect_summary().table) > 0
    draw(result.plot()[0], directory)
    result.idata.to_netcdf(directory / "causal.nc")
    same_draws(az.from_netcdf(directory / "causal.nc").posterior, result.idata.posterior)


def hssm(directory):
    import hssm
    from matplotlib import pyplot as plt

    data = hssm.simulate_data("ddm", {"v": 0.5, "a": 1.5, "z": 0.5, "t": 0.3}, size=300, random_state=1)
    model = hssm.HSSM(data=data, model="ddm")

    def fit(nuts_sampler=None, **keywords):
        return model.sample(sampler=nuts_sampler, **keywords)["posterior"].to_dataset()[["v", "a", "z", "t"]]

    yield fit
    model.sample_posterior_predictive(draws=10)
    predicted = model.traces["posterior_predictive"]["rt,response"].values
    assert abs(predicted[..., 0].mean() / data["rt"].mean() - 1) < 0.15
    model.plot_predictive()
    draw(plt.gcf(), directory)
    model.save_model("ddm", allow_absolute_base_path=True, base_path=directory)
    same_draws(hssm.HSSM.load_model(directory / "ddm").traces["posterior"], model.traces["posterior"])


def bambi(directory):
    import arviz as az
    import bambi as bmb
    from matplotlib import pyplot as plt

    rng, n = np.random.default_rng(1), 600
    shop, x = rng.integers(20, size=n), rng.normal(1, 1, n)
    mean = np.exp(1 + rng.normal(0, 0.5, 20)[shop] + (0.4 + rng.normal(0, 0.2, 20)[shop]) * x)
    data = pd.DataFrame({"y": rng.negative_binomial(5, 5 / (5 + mean)), "x": x, "shop": pd.Categorical(shop)})
    model, results = bmb.Model("y ~ x + (x | shop)", data, family="negativebinomial"), []
    model.build()

    def fit(nuts_sampler="pymc", **keywords):
        results.append(model.fit(inference_method=nuts_sampler, **keywords))
        return results[0]["posterior"].to_dataset()

    yield fit
    (idata,) = results
    predicted = model.predict(idata, kind="response", data=data[:100], inplace=False, random_seed=1)
    assert correlation(predicted["posterior_predictive"]["y"].mean(("chain", "draw")), mean[:100]) > 0.9
    bmb.interpret.plot_predictions(model, idata, "x").on(plt.figure()).plot(pyplot=True)
    draw(plt.gcf(), directory)
    idata.to_netcdf(directory / "bambi.nc")
    same_draws(az.from_netcdf(directory / "bambi.nc")["posterior"], idata["posterior"])


def state_space(directory):
    import arviz as az
    import pymc as pm
    import pytensor.tensor as pt
    from matplotlib import pyplot as plt
    from pymc_extras.statespace import structural as st

    rng, n = np.random.default_rng(1), 60
    level = 5 + rng.normal(0.2, 0.5, n).cumsum()
    data = pd.DataFrame(
        {"data": level + rng.normal(0, 0.7, n)}, index=pd.date_range("2020-01-01", periods=n, freq="MS")
    )
    structure = (
        st.LevelTrend(order=2, innovations_order=[1, 0], name="trend") + st.MeasurementError(name="obs")
    ).build(verbose=False)
    with pm.Model(coords=structure.coords) as model:
        pm.Deterministic("P0", 0.1 * pt.eye(2), dims=structure.param_dims["P0"])
        pm.Normal("initial_trend", sigma=5, dims=structure.param_dims["initial_trend"])
        pm.Gamma("sigma_trend", 3, 4, dims=structure.param_dims["sigma_trend"])
        pm.Gamma("sigma_obs", 3, 4)
        structure.build_statespace_graph(data)
    results = []

    def fit(**keywords):
        results.append(pm.sample(model=model, **keywords))
        return results[0]["posterior"].to_dataset()[["initial_trend", "sigma_trend", "sigma_obs"]]

    yield fit
    (idata,) = results
    few = idata.isel(draw=slice(20), missing_dims="ignore")
    forecast = structure.forecast(few, start=data.index[-1], periods=3, random_seed=1, verbose=False, progressbar=False)
    assert abs(float(forecast["forecast_observed"].mean()) - level[-1]) < 2
    az.plot_trace_dist(idata, var_names=["sigma_obs"])
    draw(plt.gcf(), directory)
    idata.to_netcdf(directory / "states.nc")
    same_draws(az.from_netcdf(directory / "states.nc")["posterior"], idata["posterior"])


def meridian(directory):
    from meridian.analysis import optimizer, visualizer
    from meridian.data.data_frame_input_data_builder import DataFrameInputDataBuilder
    from meridian.model import model, spec
    from meridian.schema.serde import meridian_serde

    import drey

    data = sales(["north", "south", "west"], 52).rename(columns={"region": "geo", "y": "kpi"})
    data = data.assign(
        time=data["date"].dt.strftime("%Y-%m-%d"),
        population=data["geo"].map({"north": 1e3, "south": 1.5e3, "west": 2e3}),
    )
    channels = ["tv", "search"]
    builder = (
        DataFrameInputDataBuilder(kpi_type="revenue")
        .with_kpi(data)
        .with_population(data)
        .with_controls(data, control_cols=["price"])
    )
    inputs = builder.with_media(data, media_cols=channels, media_spend_cols=channels, media_channels=channels).build()
    mmm = model.Meridian(input_data=inputs, model_spec=spec.ModelSpec(max_lag=3, knots=1))

    def fit(draws, tune, chains, random_seed, nuts_sampler=None, progressbar=False):
        keywords = {"n_chains": chains, "n_adapt": tune, "n_burnin": 0, "n_keep": draws, "seed": random_seed}
        if nuts_sampler:
            mmm.sample_posterior(**keywords)
        else:
            drey.meridian.sample_posterior(mmm, **keywords)
        return mmm.inference_data.posterior[
            ["roi_m", "alpha_m", "ec_m", "eta_m", "beta_gm", "gamma_gc", "sigma", "knot_values"]
        ]

    yield fit
    mmm.sample_prior(20, seed=1)
    fitted = visualizer.ModelFit(mmm)
    expected, actual = fitted.model_fit_data["expected"].sel(metric="mean"), fitted.model_fit_data["actual"]
    assert correlation(expected, actual) > 0.9
    assert fitted.plot_model_fit().to_dict()["datasets"]
    outcome = optimizer.BudgetOptimizer(mmm).optimize()
    assert (
        outcome.optimized_data.total_incremental_outcome >= 0.999 * outcome.nonoptimized_data.total_incremental_outcome
    )
    meridian_serde.save_meridian(mmm, str(directory / "mmm.binpb"))
    same_draws(
        meridian_serde.load_meridian(str(directory / "mmm.binpb")).inference_data.posterior,
        mmm.inference_data.posterior,
    )
