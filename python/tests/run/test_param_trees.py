"""drey.fit fits and returns every kind of numpyro.param, or refuses it by name."""

import numpy as np
import pytest
from test_cluster import cluster  # noqa: F401

import drey

numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")

import jax  # noqa: E402
import jax.numpy as jnp  # noqa: E402
import numpyro.distributions as dist  # noqa: E402
from numpyro.contrib.control_flow import scan  # noqa: E402
from numpyro.primitives import mutable  # noqa: E402

from drey_export import widening  # noqa: E402

QUICK = {"seed": 1, "draws": 200, "progress": False}
X = np.array([[1.0, 0], [0, 1], [1, 1], [2, -1], [-1, 3], [0, 0]])
WEIGHTS, BIAS = np.array([2.0, -1]), 0.5
Y = X @ WEIGHTS + BIAS

pytestmark = [
    pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning"),
    pytest.mark.filterwarnings("error::drey.warnings.UncheckedModelWarning"),
]


@pytest.fixture(autouse=True)
def single_precision():
    with widening.x64(False):
        yield


def network(x, y=None):
    """The evidence is largest at WEIGHTS and BIAS. The posterior of z is then Normal(0, 1/√7)."""
    layers = (lambda key, shape: (None, [(jax.random.normal(key, (2, 1)), {"bias": 0.0}), ()]), apply)
    mean = numpyro.deterministic("mean", numpyro.module("net", layers, (2,))(x))
    z = numpyro.sample("z", dist.Normal(0, 1))
    with numpyro.plate("row", len(x)):
        numpyro.sample("y", dist.Normal(mean + z, 1), obs=y)


def apply(params, x):
    (weights, rest), _ = params
    return (x @ weights)[:, 0] + rest["bias"]


def encoder(x, y=None):
    own = numpyro.param("encoder", {"sd": 1.0, "unused": np.ones(1001)}, constraint=dist.constraints.positive)
    numpyro.sample("z", dist.Normal(numpyro.param("loc", np.array([1]))[0], own["sd"]))


@pytest.mark.parametrize("guide", ["laplace", "normal", encoder])
@pytest.mark.long
def test_a_tree_is_fitted_and_returned(guide, tmp_path):
    fit = drey.fit(network, X, Y, guide=guide, dir=tmp_path / "fit", **QUICK)
    (weights, rest), empty = fit.params["net$params"]
    assert weights.shape == (2, 1) and empty == ()
    close = {"atol": 0.1}  # a quarter of the posterior sd of z, which the bias trades off with
    np.testing.assert_allclose([*weights[:, 0], rest["bias"]], [*WEIGHTS, BIAS], **close)
    assert np.array_equal(drey.open(tmp_path / "fit").params["net$params"], [*weights[:, 0], rest["bias"]])
    new = np.array([[3.0, 1]])
    np.testing.assert_allclose(fit.predict({"x": new})["mean"], (new @ weights + rest["bias"]).item(), rtol=1e-6)
    if guide is encoder:
        np.testing.assert_allclose(fit.params["encoder"]["sd"], 7**-0.5, **close)
        np.testing.assert_allclose(fit.params["encoder"]["unused"], 1)
        np.testing.assert_allclose(fit.params["loc"], 0, **close)
        assert set(fit) == {"net$params", "mean", "z"}  # the draws don't repeat a large guide


def test_a_large_guide_on_a_cluster(cluster):  # noqa: F811
    fit = drey.fit(network, X, Y, guide=encoder, cluster=cluster, **QUICK)
    np.testing.assert_allclose(fit.params["encoder"]["sd"], 7**-0.5, atol=0.1)


def test_a_large_guide_has_its_stein_particles():
    fit = drey.fit(network, X, Y, guide=encoder, stein="rbf", particles=3, steps=10, **QUICK)
    assert fit.params["encoder"]["unused"].shape == (3, 1001)


def test_no_predictions_from_initial_weights():
    with pytest.warns(drey.warnings.UncheckedModelWarning):
        fit = drey.fit(network, X, Y, guide="laplace", exclude=["net$params"], **QUICK)
    with pytest.raises(drey.InputError, match=r"did not store the parameter 'net\$params'"):
        fit.predict({"x": X})


def test_a_param_inside_a_scan():
    def model(y):
        z = numpyro.sample("z", dist.Normal(0, 1))

        def step(carry, y):
            numpyro.sample("y", dist.Normal(numpyro.param("level", 0.0) + z, 1), obs=y)
            return carry, None

        scan(step, 0.0, y)

    with pytest.raises(drey.ModelError, match="'level'.* inside scan"):
        drey.fit(model, Y, **QUICK)


def with_param(value, **keywords):
    def model():
        first = jax.tree.leaves(numpyro.param("w", value, **keywords))[0]
        numpyro.sample("z", dist.Normal(jnp.sum(first), 1))

    return model


@pytest.mark.parametrize(
    "model, reason",
    [
        (with_param(np.arange(3)), "its value holds int.*fit the rest.*as data or use it as a constant"),
        (with_param(True), "its value holds bool"),
        (with_param({"w": np.ones(2), "mask": np.array([1, 0])}), r"its leaf \['mask'\] holds int"),
        (with_param([np.ones(2), jax.random.key(0)]), r"its leaf \[1\] holds key"),
        (with_param([np.ones(2), "relu"]), r"its leaf \[1\] is a str"),
        (with_param([np.ones(2) / 2] * 2, constraint=dist.constraints.simplex), "its constraint is for one array"),
    ],
)
def test_what_has_no_gradient_is_refused(model, reason):
    with pytest.raises(drey.ModelError, match=rf"test_param_trees.py:\d+: numpyro.param\('w'\) can't be .*{reason}"):
        drey.fit(model, **QUICK)


def test_a_guide_that_cannot_fit_params():
    with pytest.raises(drey.ModelError, match="can't fit the parameter 'w'"):
        drey.fit(with_param(1.0), guide="pathfinder", **QUICK)
    assert drey.fit(with_param(np.arange(3)), guide="pathfinder", params="fixed", **QUICK).params == {}


@pytest.mark.parametrize("guide", ["pathfinder", "laplace"])
def test_a_param_that_the_density_does_not_use_is_ignored(guide):
    """random_eqx_module leaves such a param."""

    def model():
        weights = numpyro.param("net$params", {"w": np.ones(2), "steps": np.arange(2)})
        weights = {**weights, "w": numpyro.sample("w", dist.Normal(0, 1).expand([2]))}
        numpyro.sample("y", dist.Normal(weights["w"].sum(), 1), obs=3.0)

    fit = drey.fit(model, guide=guide, **QUICK)
    assert list(fit) == ["w"] and fit.params == {}


def test_mutable_state():
    def model(updates):
        state, centre = mutable("state", {"mean": jnp.ones(())}), numpyro.param("centre", 0.0)
        numpyro.sample("y", dist.Normal(centre, state["mean"]), obs=3.0)
        if updates:
            state["mean"] = 1 + centre**2  # which the initial value of centre leaves as it is

    with pytest.raises(drey.ModelError, match="changes its mutable state 'state'"):
        drey.fit(model, True, **QUICK)
    np.testing.assert_allclose(drey.fit(model, False, guide="delta", **QUICK).params["centre"], 3, atol=1e-3)
