"""PyMC models: each kind is sampled as it is, and has the posterior that is known of it."""

import numpy as np
import pytest

import drey
import drey.process

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
pytensor = pytest.importorskip("pytensor")
pt = pytensor.tensor

GROUP = np.repeat([0, 1, 2], 8)
Y = np.array([1.0, 0.5, 2.0])[GROUP] + np.tile([-0.5, 0.5], 12)


def hierarchy():
    with pm.Model(coords={"city": ["Linz", "Graz", "Wien"]}) as model:
        mu, tau = pm.Normal("mu", 0, 1), pm.HalfNormal("tau", 1)
        level = pm.Normal("level", mu, tau, dims="city")
        pm.Deterministic("top", level.max())
        pm.Normal("y", level[pm.Data("group", GROUP)], 0.5, observed=Y)
    return model


def test_hierarchy():
    model = hierarchy()
    post = drey.sample(model, chains=4, draws=500, seed=1, progress=False)
    assert post.run["model"] == "model"
    summary = post.summary()
    assert "Linz" in repr(summary)
    # The density is PyMC's own: the means by its compiled density on a grid of the two parameters that the levels leave.
    mu, log_tau = np.meshgrid(np.linspace(-4, 4, 161), np.linspace(-6, 2, 161))
    variance = np.exp(2 * log_tau) + 0.25 / 8
    means = [Y[GROUP == g].mean() for g in range(3)]
    logp = -0.5 * mu**2 - 0.5 * np.exp(2 * log_tau) + log_tau + sum(-0.5 * np.log(variance) - 0.5 * (m - mu) ** 2 / variance for m in means)
    weight = np.exp(logp - logp.max())
    for name, exact in (("mu", mu), ("tau", np.exp(log_tau))):
        assert abs(summary[name]["mean"] - (weight * exact).sum() / weight.sum()) < 5 * summary[name]["mcse_mean"], name
    predicted = drey.open(post.directory)
    assert set(predicted) == {"mu", "tau", "level", "top"}


def test_coords_keep_their_types():
    pytest.importorskip("xarray", reason="skipped: no xarray")
    days = np.array(["2021-03-01", "2021-03-02"], "datetime64[us]")
    coords = {"day": days, "hour": days + np.timedelta64(1, "h"), "dose": [0.5, 1.0], "number": [7, 8], "text": ["7", "8"], "treated": [True, False]}
    with pm.Model(coords=coords) as model:
        for dim in coords:
            pm.Normal(f"by_{dim}", dims=dim)
        pm.Normal("y", model["by_day"], observed=[1.0, 2.0], dims="day")
    post = drey.sample(model, chains=1, draws=50, seed=1, progress=False)
    for dim, labels in coords.items():
        found = post.posterior[dim].values
        assert found.dtype.kind == np.asarray(labels).dtype.kind and np.array_equal(found, labels), dim
    assert np.array_equal(post.posterior.by_day.sel(day="2021-03-02"), post["by_day"][..., 1])
    assert np.array_equal(post.predict().posterior_predictive.day, days)
    assert {"by_day[2021-03-01]", "by_hour[2021-03-01 01:00:00]", "by_dose[0.5]"} <= set(post.to_pandas())


def bounded():
    with pm.Model() as model:
        low = pm.Uniform("low", 0, 2)
        width = pm.Uniform("width", low, 10)
        pm.Normal("y", low + width, 1, observed=5.0)
    return model


def partly_missing():
    with pm.Model() as model:
        pm.Normal("y", pm.Normal("mu", 0, 10), 1, observed=np.ma.masked_invalid([1.0, np.nan, 3.0]))
    return model


def covariance():
    with pm.Model() as model:
        factor, _, _ = pm.LKJCholeskyCov("factor", n=2, eta=2, sd_dist=pm.Exponential.dist(1.0, shape=2))
        pm.MvNormal("y", np.zeros(2), chol=factor, observed=np.array([[1.0, 0.5], [-1, 0], [0.3, -0.2]]))
    return model


def counts():
    with pm.Model() as model:
        effects = pm.ZeroSumNormal("effects", 1, shape=3)
        pm.Potential("prior", -pt.sum(effects**2))
        pm.Poisson("y", pt.exp(effects), observed=[1, 2, 3])
        pm.Bernoulli("b", pm.math.invlogit(effects[0]), observed=1)
    return model


def censored():
    """Distribution functions of normal distributions, which PyTensor has in JAX only with another package."""
    with pm.Model() as model:
        mu, sigma = pm.Normal("mu", 0, 3), pm.HalfNormal("sigma", 3)
        pm.Censored("y", pm.Normal.dist(mu, sigma), lower=-1, upper=2, observed=[-1, 0.3, 1.4, 2, 2])
        pm.Truncated("z", pm.Normal.dist(mu, sigma), lower=-20, observed=[0.5, 1.5])
        pm.TruncatedNormal("t", mu, sigma, lower=3)
    return model


def density(model):
    """PyMC's own log density, as a function of the values of the latent sites."""
    from pytensor.graph.replace import clone_replace

    values = {rv: rv.type(name=rv.name) for rv in model.free_RVs}
    unconstrained = {}
    for rv, value in values.items():
        transform = model.rvs_to_transforms[rv]
        position = value if transform is None else transform.forward(value, *clone_replace(rv.owner.inputs, replace=values))
        unconstrained[model.rvs_to_values[rv]] = position
    return pytensor.function(list(values.values()), clone_replace(model.logp(), replace=unconstrained), mode="FAST_COMPILE")


@pytest.mark.parametrize("model", [bounded, partly_missing, covariance, counts, censored])
def test_density_is_that_of_pymc(tmp_path, model):
    model = model()
    post = drey.sample(model, chains=1, draws=5, warmup=100, seed=2, progress=False, dir=tmp_path / "run")
    drey.process.call("export", "--format=npz", "--stats", f"--to={tmp_path / 'draws.npz'}", "--", post.directory)
    with np.load(tmp_path / "draws.npz") as draws:
        logp = density(model)
        for i, lp in enumerate(draws["lp"][0]):
            # PyTensor has the logarithms of small integers in 32 bits, JAX in 64.
            assert np.isclose(lp, logp(*(draws[rv.name][0, i] for rv in model.free_RVs)), rtol=1e-7)


def discrete():
    pm.Normal("y", pm.Multinomial("k", 3, [0.5, 0.5])[0], 1, observed=1.0)


def blackbox():
    class Square(pytensor.graph.op.Op):
        def make_node(self, x):
            return pytensor.graph.basic.Apply(self, [x], [x.type()])

        def perform(self, node, inputs, outputs):
            outputs[0][0] = inputs[0] ** 2

    x = pm.Normal("x")
    pm.Potential("p", Square()(x))


def eigenvalues():
    x = pm.Normal("x", shape=(2, 2))
    pm.Potential("p", (pt.linalg.eigh(x + x.T)[1] * x).sum())


def minibatch():
    x = pm.Normal("x")
    pm.Normal("y", x, observed=pm.Minibatch(Y, batch_size=4), total_size=24)


def simulator():
    x = pm.Normal("x")
    pm.Simulator("y", lambda generator, x, size: generator.normal(x, size=size), x, observed=Y)


@pytest.mark.parametrize(
    "write, line, message",
    [
        (discrete, 1, r"^k \({}\): the elements of a Multinomial can't be drawn one at a time"),
        (blackbox, 3, r"can't write the model in JAX \({}\).*Square. Write it with PyTensor"),
        (eigenvalues, 2, r"signs of the vectors of eigh \({}\)"),
        (minibatch, 2, r"draws random numbers \({}\), as with a Minibatch"),
        (simulator, 2, r"^y \({}\): a Simulator has no density"),
    ],
)
def test_refused(write, line, message):
    with pm.Model() as model:
        write()
    with pytest.raises(drey.ModelError, match=message.format(f"test_pymc.py:{write.__code__.co_firstlineno + line}")):
        drey.sample(model, progress=False)


def test_error_functions():
    """Against SciPy's, from where their terms would leave the floats to where only a series is left."""
    jax = pytest.importorskip("jax")
    scipy = pytest.importorskip("scipy")
    from drey_export import special

    x = np.concatenate([np.linspace(-25, 30, 401), [1e3, 1e8]])
    with (jax.enable_x64 if hasattr(jax, "enable_x64") else jax.experimental.enable_x64)(True):
        found, slope = jax.vmap(jax.value_and_grad(special.erfcx))(x)
        quantile = special.erfcinv(np.array([1e-300, 1e-9, 0.3, 1.9]))
    exact = scipy.special.erfcx(x)
    assert np.allclose(found, exact, rtol=1e-14, atol=0)
    near = x < 9  # further out, 2x erfcx(x) - 2/√π is a small difference of large numbers
    assert np.allclose(slope[near], (2 * x * exact - 2 / np.sqrt(np.pi))[near], rtol=1e-12, atol=0)
    assert np.allclose(slope[x > 20], -1 / np.sqrt(np.pi) / x[x > 20] ** 2, rtol=4e-3, atol=0)  # DLMF 7.12.1: the next term is 3/(2x²)
    assert np.allclose(quantile, scipy.special.erfcinv([1e-300, 1e-9, 0.3, 1.9]), rtol=1e-13, atol=0)


def test_arguments_are_refused():
    with pytest.raises(drey.InputError, match="the model has its data already"):
        drey.sample(hierarchy(), Y, progress=False)
    with pytest.raises(drey.InputError, match="the model has its coords already"):
        drey.sample(hierarchy(), coords={"city": [1, 2, 3]}, progress=False)
