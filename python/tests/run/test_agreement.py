"""The program that drey samples is the user's model, and the check of every run notices when it is not.

DREY_RANDOM_MODELS=200 compares that many random NumPyro models instead of a few.
"""

import os
import re
import shutil
import warnings

import numpy as np
import pytest

import drey
from drey import agreement, exporting, models, process
from drey.warnings import UncheckedModelWarning

numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")

import jax  # noqa: E402
import jax.numpy as jnp  # noqa: E402
import numpyro.distributions as dist  # noqa: E402
from jax.experimental.ode import odeint  # noqa: E402

from drey_export import layout, reference, reuse, widening  # noqa: E402
from drey_export import model as of_numpyro  # noqa: E402
from fixtures import random_numpyro  # noqa: E402

SHORT = {"chains": 1, "warmup": 100, "draws": 100, "seed": 1, "progress": False}

pytestmark = [
    pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning"),
    pytest.mark.filterwarnings("error:.*(could not be compared|in float32)"),
]


@pytest.fixture(autouse=True)
def single_precision():
    with widening.x64(False):
        yield
    reuse._kept.clear()  # it may have a planted bug


def exported(model, args, directory):
    """Returns the check of a model's export, and the executable's results at its initial points."""
    path, origin = exporting.program(model, args, {}, {}, str(directory))
    check = agreement.of(origin, path, {})
    return check, check._evaluate({})[0]


@pytest.mark.parametrize("seed", range(1, 1 + int(os.environ.get("DREY_RANDOM_MODELS", 2))))
@pytest.mark.long
def test_random_models(seed, tmp_path):
    double = seed % 3 == 2
    with widening.x64(double):
        model, args, steps = random_numpyro.generate(seed)
        check, points = exported(model, args, tmp_path)
        sites = reference.latent_sites(check._manifest)

        @jax.jit
        @jax.value_and_grad
        def expected(position):
            return -numpyro.infer.util.potential_energy(model, args, {}, reference.split(position, sites))

        # With x64 on, NumPyro still rounds where the model has float32 arrays. A step more or less of the ODE solver
        # changes its gradient by more than rounding.
        tolerance = 1e-3 if "ode" in steps else 1e-5 if double else 1e-4
        for point in points:
            value, gradient = expected(point.position)
            assert point.log_density == pytest.approx(float(value), rel=tolerance / 10), steps
            assert np.allclose(point.gradient, gradient, rtol=0, atol=tolerance * np.abs(gradient).max()), steps
        check.before()


KEY = jax.random.key(3)


def held_out(y):
    mu = numpyro.sample("mu", dist.Normal(0, 10))
    with numpyro.handlers.mask(mask=jax.random.bernoulli(KEY, 0.5, y.shape)):
        numpyro.sample("y", dist.Normal(mu, 1), obs=y)
    numpyro.deterministic("noise", jax.random.normal(jax.random.key(4), (3,)))


def test_fixed_keys_give_the_users_numbers():
    kept = np.asarray(jax.random.bernoulli(KEY, 0.5, (40,)))
    y = np.where(kept, 1.0, 9.0)
    post = drey.sample(held_out, y, **SHORT)
    mu = post.summary()["mu"]
    assert abs(mu["mean"] - kept.sum() / (kept.sum() + 0.01)) < 5 * mu["mcse_mean"]
    for draws in (post, post.predict({"y": y})):
        assert np.allclose(draws["noise"], jax.random.normal(jax.random.key(4), (3,)), atol=1e-6)


def test_tracing_with_x64_is_caught(monkeypatch):
    export = exporting._export

    def with_x64(*arguments):
        with widening.x64():
            return export(*arguments)

    monkeypatch.setattr(exporting, "_export", with_x64)
    with pytest.raises(drey.ModelError, match=r"log density of 'y' \(test_agreement.py:\d+\) .* There are no draws"):
        drey.sample(held_out, np.arange(41.0), **SHORT)


def test_float32_code(tmp_path):
    series, start = jnp.exp(-0.3 * jnp.arange(10.0)), jnp.array([1.0])

    def model():
        a = numpyro.sample("a", dist.Beta(2, 2))
        _, level = jax.lax.scan(lambda s, v: (a * v + (1 - a) * s, s), series[0], series)
        level += odeint(lambda z, t, a: -a * z, start, jnp.arange(10.0), a, rtol=1e-3, atol=1e-3)[:, 0]
        level += jax.lax.cond(a > 0.5, lambda: a * series, lambda: series)
        level += jax.lax.conv((a * series)[None, None], series[None, None, :3], (1,), "SAME")[0, 0]
        numpyro.sample("y", dist.Normal(level, 0.2), obs=series)

    check, points = exported(model, (), tmp_path)
    assert all(np.isfinite(point.gradient).all() for point in points)
    check.before()


@pytest.mark.parametrize("case", ["argument", "captured", "close constants", "milliseconds"])
def test_float64_data_keep_their_digits(case, tmp_path):
    """Times in seconds since 1970 are multiples of 128 in float32."""
    first, steps, year = 1_700_000_003.25, np.arange(20), np.arange(2000, 2020)
    y = first + 0.1 * steps
    t = 1000 * (1_700_000_000 + steps) if case == "milliseconds" else first + steps

    def model(t, year, given):
        elapsed = (t - 1_700_000_000_000) / 1000 if case == "milliseconds" else t - first
        if case == "close constants":
            elapsed = elapsed + (t > first + 7.5)
        mean = first + numpyro.sample("b", dist.Normal(0, 1)) * elapsed + year**3 / 1e10
        numpyro.sample("y", dist.Normal(mean, 0.3), obs=y if case == "captured" else given)

    check, points = exported(model, (t, year, y), tmp_path)
    elapsed = steps + (case == "close constants") * (steps > 7.5)
    for (b,), value, *_ in points:
        residuals = (y - (first + b * elapsed + year**3 / 1e10)) / 0.3
        expected = -(b**2 + residuals @ residuals + 21 * np.log(2 * np.pi)) / 2 - 20 * np.log(0.3)
        assert value == pytest.approx(expected, rel=1e-5)
    check.before()


def saturated():
    """In float32, 1 - p has no digits left."""
    x = 8 * np.linspace(-1, 1, 30)
    p = jax.nn.sigmoid(numpyro.sample("b", dist.Normal(0, 1)) * x)
    numpyro.sample("y", dist.Bernoulli(probs=p), obs=np.arange(30) % 2)


def nearly_singular():
    x = np.linspace(0, 1, 25)
    covariance = jnp.exp(-((x[:, None] - x) ** 2) / numpyro.sample("length", dist.LogNormal(0, 1))) + 1e-13 * np.eye(25)
    numpyro.sample("y", dist.MultivariateNormal(0, covariance, validate_args=False), obs=np.cos(9 * x))


def bounded():
    high = numpyro.sample("high", dist.LogNormal(0, 1))
    numpyro.sample("y", dist.Uniform(0, high, validate_args=True), obs=np.array([0.3, 1.2]))


def sampled_index():
    at = numpyro.sample("at", dist.LogNormal(0, 1))
    numpyro.sample("y", dist.Normal(jnp.arange(2.0)[at.astype(int)], 1), obs=0.5)


@pytest.mark.parametrize("model", [saturated, nearly_singular, bounded, sampled_index])
def test_no_false_alarm(model, tmp_path):
    exported(model, (), tmp_path)[0].before()


def far():
    numpyro.sample("far", dist.Normal(20, 1))
    numpyro.sample("scale", dist.LogNormal(0, 1))


def plant(monkeypatch, term):
    """Adds a function of the position to the exported log density."""
    with_gradient = layout.with_gradient

    def wrong(density, *more):
        return with_gradient(lambda x, data: density(x, data) + term(x), *more)

    monkeypatch.setattr(layout, "with_gradient", wrong)


def far_out(x):
    return jnp.maximum(x[0] - 10, 0)


def test_a_difference_at_the_draws_keeps_the_run(monkeypatch):
    plant(monkeypatch, far_out)
    with pytest.raises(drey.ModelError, match="near the posterior draws.* differs for 'far'") as raised:
        drey.sample(far, **SHORT)
    kept = re.search(r"drey\.open\('(.*?)'\)", str(raised.value))[1]
    del raised
    assert drey.open(kept)["far"].shape == (1, 100)
    shutil.rmtree(kept)


def test_sites_that_are_not_stored(monkeypatch, tmp_path):
    assert list(drey.sample(far, exclude="far", **SHORT)) == ["scale"]
    with monkeypatch.context() as patch, pytest.warns(UncheckedModelWarning, match="did not store 'far'"):
        patch.setitem(agreement._PILOT, "init_strategy", "no such strategy")
        drey.sample(far, exclude="far", **SHORT)
    reuse._kept.clear()
    plant(monkeypatch, far_out)
    with pytest.raises(drey.ModelError, match="near the posterior draws.* differs for 'far'"):
        drey.sample(far, exclude="far", dir=tmp_path / "run", **SHORT)


def test_draws_that_the_executable_rejects(monkeypatch, tmp_path):
    """The library then says where they are."""

    def nowhere(self, *_):
        return {"position": jnp.full(self.layout.dimension, jnp.nan)}

    monkeypatch.setattr(of_numpyro._Model, "_unconstrain", nowhere)
    plant(monkeypatch, far_out)
    with pytest.raises(drey.ModelError, match="near the posterior draws.* differs for 'far'"):
        drey.sample(far, dir=tmp_path / "run", **SHORT)


def test_draws_outside_the_support(monkeypatch):
    constrain = of_numpyro._Model._constrain
    monkeypatch.setattr(of_numpyro._Model, "_constrain", lambda *a: {k: -x for k, x in constrain(*a).items()})
    with pytest.warns(UncheckedModelWarning, match="near the posterior draws: .*inside the support"):
        drey.sample(far, **SHORT)


@pytest.mark.parametrize("term, where", [(lambda x: x[0], "initial values"), (far_out, "posterior draws")])
def test_a_fit_of_params(term, where, monkeypatch, tmp_path):
    def model():
        numpyro.sample("y", dist.Normal(numpyro.sample("x", dist.Normal(numpyro.param("centre", 0.0))), 1), obs=20.0)

    plant(monkeypatch, term)
    with pytest.raises(drey.ModelError, match=f"near the {where}"):
        drey.fit(model, guide="laplace", seed=1, dir=tmp_path / "fit", progress=False)


def test_positions_of_the_library(tmp_path):
    def model():
        low = numpyro.sample("low", dist.Normal(numpyro.sample("label", dist.Bernoulli(0.5)), 1))
        numpyro.sample("x", dist.Uniform(low, low + 4))

    values = {"low": np.array(1.0), "x": np.array(2.0)}
    assert exported(model, (), tmp_path)[0]._reference.position(values) == pytest.approx([1, np.log(1 / 3)])
    density = drey.LogDensity(lambda v: -v["low"] ** 2, {"low": (), "x": ((), "positive")})
    assert exported(density, (), tmp_path)[0]._reference.position(values) == pytest.approx([1, np.log(2)])


def test_an_export_that_rejects_everything(monkeypatch):
    plant(monkeypatch, lambda x: -jnp.inf)
    with pytest.raises(drey.ModelError, match="near the initial values: the log density is -inf in drey"):
        drey.sample(far, **SHORT)


def test_nothing_is_submitted_unchecked(monkeypatch):
    """Both reject all initial points, which says nothing about the rest of the density."""

    def model():
        numpyro.factor("cut", jnp.where(numpyro.sample("x", dist.Normal(0, 1)) > 50, 0, -jnp.inf))

    monkeypatch.setattr(drey.cluster, "_submit", lambda _: pytest.fail("the run was submitted"))
    monkeypatch.setattr(drey.sampling, "_sample", lambda *_: pytest.fail("the run was started"))
    for call in (drey.submit, drey.sample, drey.fit):
        with pytest.raises(UncheckedModelWarning, match="near the initial values: no point has a finite log density"):
            call(model, cluster="unused", progress=False)


def test_a_difference_ends_a_long_run(monkeypatch, tmp_path):
    children, start = {}, process._start

    def recorded(words, *more):
        children[words[0]] = start(words, *more)
        return children[words[0]]

    monkeypatch.setattr(process, "_start", recorded)
    monkeypatch.setattr(reference.OfNumPyro, "by_site", lambda *_: 1 / 0)  # which must not hide the difference
    plant(monkeypatch, lambda x: x[0])
    for directory in (tmp_path / "run", None):
        with pytest.raises(drey.ModelError, match="near the initial values.*There are no draws"):
            drey.sample(far, **SHORT | {"warmup": 10**9, "max_time": "60s", "dir": directory})
        assert ("run" in children) == (directory is None)
    assert children["run"].returncode not in (None, 0)
    assert not os.path.exists(next(word[6:] for word in children["run"].args if word.startswith("--out=")))


@pytest.mark.parametrize("error", [0.0, 1.0, np.nan])
def test_a_gradient_that_the_library_lacks(error, monkeypatch, tmp_path):
    """JAX has no derivative of the incomplete beta function in its first argument."""

    def model():
        numpyro.factor("f", jnp.log(jax.scipy.special.betainc(numpyro.sample("a", dist.LogNormal(0, 1)), 2.0, 0.4)))

    plant(monkeypatch, lambda x: zero_with_slope(error)(x[0]))
    check, points = exported(model, (), tmp_path)
    assert check._reference.quick(points[0].position, {})[1] is None
    if error == 0:
        return check.before()
    with pytest.raises(drey.ModelError, match="contradicts finite differences"):
        check.before()


def zero_with_slope(slope):
    zero = jax.custom_jvp(lambda x: 0 * x)
    zero.defjvps(lambda tangent, *_: slope * tangent)
    return zero


def test_a_model_that_changes_between_calls():
    rng = np.random.default_rng(0)
    density = drey.LogDensity(lambda values: -((values["x"] - rng.normal()) ** 2), {"x": ()})
    with pytest.raises(drey.ModelError, match="differs from JAX's.*differs for 'x'.*changes between calls"):
        drey.sample(density, **SHORT)


@pytest.mark.parametrize("careful_fails", [False, True])
def test_random_numbers_beside_a_beta_prior(careful_fails, monkeypatch):
    """The careful evaluation has JAX's own betaln. Even without it, a large difference must not end as a warning."""
    rng = np.random.default_rng(0)

    def model():
        p = numpyro.sample("p", dist.Beta(1, 1))
        numpyro.sample("y", dist.Normal(p + rng.normal(), 1), obs=0.5)

    if careful_fails:
        monkeypatch.setattr(reference.OfNumPyro, "careful", property(lambda _: 1 / 0))
    with pytest.raises(drey.ModelError, match="not the same" if careful_fails else "log density of 'y'"):
        drey.sample(model, **SHORT)


def test_a_sparse_dirichlet():
    """Half of the draws lie below the exact median, which for the last element is beyond float32's 1 - eps."""
    beta = pytest.importorskip("scipy.stats").beta
    concentration = np.array([100, 0.1, 0.05], np.float32)
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "in float32")  # NumPyro's own density is wrong at some of these draws
        post = drey.sample(lambda: numpyro.sample("p", dist.Dirichlet(concentration)), seed=1, progress=False)
    below = post["p"] < beta.median(concentration, concentration.sum() - concentration)
    ess = min(row["ess_bulk"] for row in post.summary().values())
    assert ess > 200 and np.abs(below.mean((0, 1)) - 0.5).max() < 5 * 0.5 / np.sqrt(ess)


def test_pymc_gradient_of_an_unselected_branch(monkeypatch):
    """Without the export's guards, JAX's gradient is NaN where the threshold is above the lowest dose."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    from drey_export import pymc_gradient

    def threshold_model():
        dose = np.linspace(1, 10, 30)
        y = np.sqrt(np.maximum(dose - 1.4, 0)) + 0.5 * np.random.default_rng(1).normal(size=30)
        with pm.Model() as model:
            c = pm.Normal("threshold", 0, 3)
            pm.Normal("y", pm.math.switch(dose > c, pm.math.sqrt(dose - c), 0), 0.5, observed=y)
        return model

    options = {"draws": 100, "tune": 100, "chains": 2, "random_seed": 1, "quiet": True}
    drey.pymc.sample(model=threshold_model(), **options)
    monkeypatch.setattr(pymc_gradient, "of_density", lambda *_: None)
    with pytest.raises(drey.ModelError, match=r"gradient differs for 'threshold' \(test_agreement.py:\d+\).* is nan"):
        drey.pymc.sample(model=threshold_model(), **options)


def test_pymc_functions_of_integer_data_have_double_precision(tmp_path):
    """pm.Data holds int32, whose logarithm or quotient JAX computes in float32: off by 0.1 for such counts."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    from scipy import special, stats

    tries, successes = np.array([45198, 183020, 169503]), np.array([20183, 82899, 68594])
    with pm.Model() as model:
        n, k = pm.Data("n", tries), pm.Data("k", successes)
        p = pm.math.sigmoid(pm.Normal("a") + pm.math.log(n) - pm.math.sqrt(k) / 20 + k / n)
        pm.Binomial("y", n, p, observed=k)
    for point in exported(model, (), tmp_path)[1]:
        (a,) = point.position
        p = special.expit(a + np.log(tries) - np.sqrt(successes) / 20 + successes / tries)
        expected = stats.norm.logpdf(a) + stats.binom.logpmf(successes, tries, p).sum()
        assert point.log_density == pytest.approx(expected, rel=1e-11)


def test_pymc_builds_its_density_once_for_each_fit(monkeypatch, tmp_path):
    """The export and its reference share the graph, and a later fit sees what the model's functions return then."""
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    from drey.origins.pymc import PyMC

    calls, centres = [], [0.0]

    def logp(value):
        calls.append(value)
        return -((value - centres[-1]) ** 2)

    with pm.Model() as model:
        pm.CustomDist("x", logp=logp)
    for centre in (0.0, 0.0, 3.0):
        centres.append(centre)
        calls.clear()
        with models.tracing():
            origin = PyMC(model)
            origin.write(path := str(tmp_path / "model.drey"), predictive=False)
        check = agreement.of(origin, path, {})
        check.before()
        assert len(calls) == 1
        assert check._reference.quick(np.ones(1), {})[0] == -((1 - centre) ** 2)


def test_the_reference_is_compiled_once_for_equal_programs(tmp_path):
    def model(y):
        numpyro.sample("y", dist.Normal(jax.jit(lambda x: x + offsets)(numpyro.sample("x", dist.Normal()))), obs=y)

    reference._executables.clear()
    for offsets, y, count in ((np.zeros(2), np.zeros(2), 1), (np.zeros(2), np.ones(2), 1), (np.ones(2), np.ones(2), 2)):
        check, _ = exported(model, (y,), tmp_path)
        expected = -(np.sum((y - offsets) ** 2) + 3 * np.log(2 * np.pi)) / 2
        assert check._reference.quick(np.zeros(1), {})[0] == pytest.approx(expected)
        assert len(reference._executables) <= count
