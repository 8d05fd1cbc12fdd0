"""What PyMC enforces and its conversion to JAX does not: parameter checks, assertions, index bounds and initval."""

import numpy as np
import pytest

import drey
import drey.process

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
pytensor = pytest.importorskip("pytensor")
pt = pytensor.tensor

RUN = {"seed": 1, "progress": False}
SHORT = {"chains": 2, "warmup": 100, "draws": 100, **RUN}
# Draws that stay at their starts.
STARTS = {"chains": 8, "warmup": 0, "draws": 1, "step_size": 1e-12, "max_tree_depth": 1, **RUN}


def zero_counts(**options):
    with pm.Model(**options) as model:
        pm.Poisson("y", pm.Normal("rate", 0, 3), observed=[0, 0, 0, 0])
    return model


def assert_mean(post, name, exact):
    found = post.summary()[name]
    assert abs(found["mean"] - exact) < 5 * found["mcse_mean"]


@pytest.mark.filterwarnings("ignore::drey.warnings.PriorDataConflictWarning")
def test_invalid_parameters_have_no_density():
    """The posterior is Normal(-36, 3) truncated at 0; without checks it is not truncated."""
    stats = pytest.importorskip("scipy.stats")
    post = drey.sample(zero_counts(), **RUN)
    assert post["rate"].min() >= 0
    assert_mean(post, "rate", stats.truncnorm.mean(12, np.inf, -36, 3))
    assert_mean(drey.sample(zero_counts(check_bounds=False), **RUN), "rate", -36)


def test_checks_of_each_row():
    """A log link for probabilities, against quadrature."""
    x = np.linspace(0, 1, 40)
    y = (np.random.default_rng(1).random(40) < 0.4 + 0.7 * x).astype(int)
    with pm.Model():
        pm.Bernoulli("y", p=pm.math.exp(pm.Normal("a", -1, 1) + pm.Normal("b", 0, 1) * x), observed=y)
        post = drey.sample(**RUN)
    # The midpoint rule in the log probabilities of the first and the last row, both of which are negative.
    first, last = np.meshgrid(*[-(np.arange(600) + 0.5) / 200] * 2)
    eta = first[..., None] + (last - first)[..., None] * x
    logp = np.where(y, eta, np.log(-np.expm1(eta))).sum(-1) - 0.5 * (first + 1) ** 2 - 0.5 * (last - first) ** 2
    assert (post["a"] + post["b"]).max() <= 0
    assert_mean(post, "b", np.average(last - first, weights=np.exp(logp)))


@pytest.mark.filterwarnings("ignore::drey.warnings.StuckChainsWarning")
def test_checks_keep_sufficient_statistics(tmp_path):
    x = np.random.default_rng(1).normal(size=2000)
    with pm.Model():
        sigma = pm.HalfNormal("sigma", shape=2)[np.arange(2000) % 2]
        pm.Normal("y", pm.Normal("slope") * x, sigma, observed=x[::-1])
        pm.Normal("z", pm.Normal("other") * x[1:], pm.HalfNormal("scale"), observed=x[:-1])
        pm.Poisson("k", pm.Normal("rate") + np.arange(1998) % 2, observed=np.arange(1998) % 2)
        assert drey.sample(dir=tmp_path / "run", **SHORT)["rate"].min() >= 0
    report = drey.process.call("check", str(tmp_path / "run" / "model.drey"))
    assert "2000 rows → sufficient statistics" in report and "1999 rows → sufficient statistics" in report
    assert "1998 rows → 2" in report


def assertion(x):
    pm.Potential("p", pytensor.raise_op.Assert("x > 0")(x * 0.1, x > 0))


def custom_check(x):
    def logp(value, x):
        return pm.distributions.dist_math.check_parameters(-((value - x) ** 2), x > 0, msg="x > 0")

    pm.CustomDist("y", x, logp=logp, observed=[0.0, -1.0])


def check_in_scan(x):
    terms = pytensor.scan(lambda k, x: pm.logp(pm.Poisson.dist(x * k), 0), [pt.arange(1.0, 3.0)], non_sequences=[x])[0]
    pm.Potential("p", terms)


@pytest.mark.filterwarnings("ignore:Scan return signature")
@pytest.mark.parametrize("restrict", [assertion, custom_check, check_in_scan])
@pytest.mark.filterwarnings("ignore::drey.warnings.PriorDataConflictWarning")
def test_other_checks(restrict):
    with pm.Model():
        restrict(pm.Normal("x"))
        assert drey.sample(**SHORT)["x"].min() >= 0


def test_pymc_is_left_as_it_was():
    from pymc.logprob.utils import CheckParameterValue
    from pymc.sampling.jax import jax_funcify

    before = jax_funcify.dispatch(CheckParameterValue)
    drey.sample(zero_counts(), **STARTS)
    assert jax_funcify.dispatch(CheckParameterValue) is before


def test_potentials_are_named_and_count_for_the_mode():
    with pm.Model():
        x = pm.Normal("x")
        pm.Potential("pull", -0.5 * (x - 4) ** 2)
        np.testing.assert_allclose(drey.fit(guide="delta", **RUN)["x"], 2, atol=0.01)
        pm.Potential("wall", pm.math.switch(x > 600, 0, -np.inf))
        with pytest.raises(drey.Error, match="wall = -Inf"):
            drey.sample(**SHORT)


def test_observation_outside_the_support():
    with pm.Model(), pytest.raises(drey.Error, match=r"y\[1\] = -Inf"):
        pm.Exponential("y", pm.HalfNormal("rate"), observed=[1.0, -1.0])
        drey.sample(**SHORT)


@pytest.mark.parametrize(
    "use, last, message",
    [
        (lambda level, i: level[pm.Data("group", i)], 3, r"group\[20\] = 3"),
        (lambda level, i: level[i], -4, "-4"),
        (lambda level, i: pt.zeros(3)[i].inc(level[0]).sum(), 3, "3"),
    ],
)
def test_index_out_of_range(use, last, message):
    with pm.Model():
        pm.Normal("y", use(pm.Normal("level", shape=3), np.r_[np.arange(20) % 3, last]), observed=np.zeros(21))
        place = rf"\(test_pymc_checks.py:{use.__code__.co_firstlineno}\)"
        with pytest.raises(drey.ModelError, match=f"index {message} is out of range for an axis of size 3 {place}"):
            drey.sample(**SHORT)


def test_index_out_of_range_in_predictions():
    with pm.Model():
        mean = pm.Normal("level", shape=3)[pm.Data("group", [0, 1, -1])]
        pm.Normal("y", mean, observed=np.zeros(3))
        post = drey.sample(**SHORT)
    with pytest.raises(drey.InputError, match=r"group\[2\] = 3 is out of range .* \(test_pymc_checks.py:\d+\)"):
        post.predict({"group": np.array([0, 1, 3])})


def test_initval():
    with pm.Model():
        a = pm.Normal("a", 0, 1000, initval=700.0)
        pm.Potential("wall", pm.math.switch(a > 600, 0, -np.inf))
        pm.Normal("y", a, 10, observed=[705.0])
        assert_mean(drey.sample(**RUN), "a", 705 / (1 + 1e-4))


def test_starts():
    with pm.Model():
        pm.HalfNormal("scale", 100, shape=2, initval=[50.0, 0.01])
        pm.Uniform("below", 0, pm.Normal("upper", 100, 1), initval=60.0)
        pm.Normal("centre", -30, 1, initval="support_point")
        pm.Moyal("drawn", 1000, 50, initval="prior")  # which JAX can't draw
        narrow = pm.Normal("narrow", initval=5.0)
        pm.Potential("window", pm.math.switch(abs(narrow - 5) < 0.3, 0, -np.inf))
        starts = drey.sample(**STARTS)
        exact = drey.sample(init="feasible", **STARTS)
        given = drey.sample(init={"centre": 3}, **STARTS)
    for name, value in {"scale": [50, 0.01], "below": 60, "upper": 100, "centre": -30, "narrow": 5}.items():
        np.testing.assert_allclose(exact[name], np.broadcast_to(value, exact[name].shape), rtol=1e-9)
    assert np.abs(np.log(starts["scale"] / [50, 0.01])).max() < 1 and np.abs(starts["centre"] + 30).max() < 1
    assert np.ptp(starts["centre"]) > 0.1, "chains start apart"
    assert starts["drawn"].min() > 800 and np.ptp(starts["drawn"]) > 2, "more than jitter"
    np.testing.assert_allclose(given["centre"], 3)
    np.testing.assert_allclose(given["narrow"], 5, atol=0.3)


@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_initval_in_a_narrow_window_and_of_a_discrete_variable():
    with pm.Model():
        x, n = pm.Normal("x", initval=5.0), pm.Poisson("n", 3, initval=500)
        pm.Binomial("k", n, 0.5)
        pm.Potential("window", pm.math.switch((abs(x - 5) < 1e-4) & pt.eq(n, 500), 0, -np.inf))
        post = drey.sample(**SHORT)
    assert (post["n"] == 500).all() and abs(post["x"] - 5).max() < 1e-4 and 200 < post["k"].mean() < 300


def test_initval_outside_the_support():
    with pm.Model(), pytest.raises(drey.ModelError, match=r"initval of s \(test_pymc_checks.py:\d+\) is outside"):
        pm.HalfNormal("s", initval=-1.0)
        drey.sample(**SHORT)
