"""Discrete sites of NumPyro and PyMC that chains draw, against exact sums."""

import itertools
import math
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import drey
from drey import models
from drey.results import Posterior

RUN: dict[str, Any] = {"chains": 2, "warmup": 300, "draws": 2000, "seed": 1, "progress": False}
Y = np.array([0.2, 2.9, 1.4])


def normal(x: Any, mean: Any, variance: float) -> Any:
    """Returns the log density."""
    return -0.5 * ((x - mean) ** 2 / variance + math.log(2 * math.pi * variance))


def right(post: Posterior, name: str, values: Any, log_weights: Any) -> None:
    """Asserts that the mean of a parameter is that of weighted values, within five standard errors."""
    weights = np.exp(log_weights - np.max(log_weights))
    found = post.summary()[name]
    assert found["ess_bulk"] > 200
    assert abs(found["mean"] - np.sum(values * weights) / weights.sum()) < 5 * found["mcse_mean"]


def with_level(means: Any) -> tuple[Any, Any]:
    """Returns the log density of Y ~ Normal(level + means, 1) with a standard normal level integrated out, but for a constant, and that level's mean."""
    off = Y - means
    return -0.5 * ((off**2).sum(-1) - off.sum(-1) ** 2 / (1 + len(Y))), off.sum(-1) / (1 + len(Y))


@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_a_count_beside_labels_that_are_summed_out(tmp_path: Path) -> None:
    """Most draws of the count's prior are below what was seen, so that starts have to grow."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    pytest.importorskip("funsor", reason="skipped: no funsor")
    dist = numpyro.distributions

    def model(y: Any) -> None:
        n, level = numpyro.sample("n", dist.Geometric(0.5)), numpyro.sample("level", dist.Normal(0, 1))
        numpyro.sample("seen", dist.Binomial(n, 0.6), obs=30)
        with numpyro.plate("row", len(y)):
            numpyro.sample("y", dist.Normal(level + n / 20 * numpyro.sample("z", dist.Bernoulli(0.5)), 1), obs=y)

    post = drey.sample(model, Y, dir=tmp_path / "run", **RUN)
    assert set(post) == {"n", "level"} and post["n"].dtype.kind == "i" and post["n"].min() == 30
    n, z = np.arange(30, 120)[:, None], np.array(list(itertools.product([0, 1], repeat=3)))
    weights, level = with_level(n[..., None] / 20 * z)
    weights += n * math.log(0.5 * 0.4) + np.log([[float(math.comb(k, 30))] for k in n.flat])
    right(post, "n", n, weights)
    right(post, "level", level, weights)
    with pytest.raises(drey.Error, match=r"""marginalise "z".*drawn=\["z"\]"""):
        drey.sample(tmp_path / "run" / "model.drey", kernel="gibbs(nuts: *, discrete: z)", progress=False)


@pytest.mark.parametrize("entangled", [True, False])
@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_labels(entangled: bool) -> None:
    """They are drawn by themselves where a row reads another's label, and else where the kernel names them."""
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
    dist = numpyro.distributions

    def means(z: Any) -> Any:
        return 2 * z - z.sum(-1, keepdims=True) if entangled else 2 * z

    def model(y: Any) -> None:
        level = numpyro.sample("level", dist.Normal(0, 1))
        with numpyro.plate("row", len(y)):
            mean = numpyro.deterministic("mean", level + means(numpyro.sample("z", dist.Bernoulli(0.3))))
            numpyro.sample("y", dist.Normal(mean, 1), obs=y)

    post = drey.sample(model, Y, **RUN, **({} if entangled else {"kernel": "gibbs(nuts: *, discrete: z)"}))
    z = np.array(list(itertools.product([0, 1], repeat=3)))
    weights, level = with_level(means(z))
    weights += z.sum(-1) * math.log(0.3 / 0.7)
    right(post, "level", level, weights)
    for i in range(3):
        right(post, f"z[{i}]", z[:, i], weights)
    assert post["z"].dtype.kind == "i"
    np.testing.assert_allclose(post["mean"], post["level"][..., None] + means(post["z"]), atol=1e-12)
    if entangled:
        predicts(post, post["mean"])


def predicts(post: Posterior, mean: Any) -> None:
    """Asserts that the log likelihood and predictions of y are those of Normal(mean, 1)."""
    np.testing.assert_allclose(post.log_likelihood["y"], normal(Y, mean, 1), rtol=1e-10)
    noise = post.predict()["y"] - mean
    assert abs(np.mean(noise**2) - 1) < 5 * math.sqrt(2 / noise.size)


@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_pymc() -> None:
    pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
    with pm.Model() as model:
        level, n = pm.Normal("level"), pm.Poisson("n", 2)
        change, kind = pm.DiscreteUniform("change", 1, 3), pm.Categorical("kind", [0.2, 0.3, 0.5])
        pm.Normal("y", level + (np.arange(3) >= change) * n - kind, 1, observed=Y)
    post = drey.sample(model, **RUN)
    n, change, kind = np.meshgrid(np.arange(30), np.arange(1, 4), np.arange(3))
    weights, level = with_level((np.arange(3) >= change[..., None]) * n[..., None] - kind[..., None])
    weights += n * math.log(2) - np.vectorize(math.lgamma)(n + 1) + np.log([0.2, 0.3, 0.5])[kind]
    for name, values in {"level": level, "n": n, "change": change, "kind": kind}.items():
        right(post, name, values, weights)
    assert [post[name].dtype.kind for name in ("n", "change", "kind")] == ["i"] * 3
    level, n, change, kind = (post[name][..., None] for name in ("level", "n", "change", "kind"))
    predicts(post, level + (np.arange(3) >= change) * n - kind)


@pytest.mark.parametrize(
    "options, names",
    [
        ({"kernel": "gibbs(discrete: a b, c, slice: d, e, nuts: *, discrete: f)"}, ["a", "b", "c", "f"]),
        ({"kernel": "hmc", "gibbs": "discrete: z"}, ["z"]),
        ({"kernel": "gibbs(discrete: *)"}, []),
        ({}, []),
    ],
)
def test_sites_that_options_name(options: dict[str, str], names: list[str]) -> None:
    assert models.drawn(options) == names
