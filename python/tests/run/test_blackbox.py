"""Log densities that only Python evaluates, against exact posteriors."""

from importlib.util import find_spec
from multiprocessing.pool import ThreadPool

import numpy as np
import pytest

import drey

pytest.importorskip("numpyro")

X = np.linspace(0, 2, 9)
Y = 2 - 0.5 * X + np.sin(7 * X)


def line(theta, x, y, scale=1.0):
    """One point or many, of a regression whose coefficients have a correlation of -0.84."""
    residuals = y - theta[..., :1] - theta[..., 1:] * x
    return -0.5 * np.sum(residuals * residuals, -1) / scale**2


def assert_moments(found, mean, sd):
    assert abs(found["mean"] - mean) < 5 * found["mcse_mean"]
    assert abs(found["sd"] / sd - 1) < 5 / np.sqrt(found["ess_tail"])


def test_vector_in_batches():
    sizes = []

    def batched(theta, *args, **kwargs):
        sizes.append(len(theta))
        return line(theta, *args, **kwargs)

    options = {"chains": 16, "warmup": 150, "draws": 100, "seed": 1, "progress": False}
    post = drey.sample(drey.BlackBox(batched, 2, vectorize=True), X, Y, scale=0.5, **options)
    design = np.c_[X**0, X]
    covariance = np.linalg.inv(design.T @ design)
    for i in range(2):
        assert_moments(post.summary()[f"theta[{i}]"], (covariance @ design.T @ Y)[i], 0.5 * covariance[i, i] ** 0.5)
    assert np.median(sizes) == 16 and post.summary()["theta[0]"]["ess_bulk"] > 600  # with the dense metric


@pytest.mark.parametrize("options", [{"kernel": "sa"}, {"kernel": "aies"}, {"kernel": "aies", "move": "stretch"}])
def test_ensembles(options):
    def gammas(theta):  # skewed, correlated, and zero outside a cone
        x = np.stack([theta[:, 0], theta[:, 1] - theta[:, 0]])
        return np.where((x > 0).all(0), (4 * np.log(np.abs(x)) - x).sum(0), -np.inf)

    box = drey.BlackBox(gammas, 2, vectorize=True)
    sizes = {"chains": 16, "warmup": 60, "draws": 300}
    post = drey.sample(box, init={"theta": [1, 2]}, seed=1, progress=False, **sizes, **options)
    assert_moments(post.summary()["theta[0]"], 5, 5**0.5)
    assert_moments(post.summary()["theta[1]"], 10, 10**0.5)
    assert post.summary()["theta[1]"]["ess_bulk"] > 300


def test_constraints_and_pool():
    def density(p):
        return 2 * np.log(p["rate"]) - 4 * p["rate"] + np.log(p["shares"]) @ [0, 1, 2]

    parameters = {"rate": ((), "positive"), "shares": (3, "simplex")}
    options = {"warmup": 30, "seed": 1, "progress": False}
    post = drey.sample(drey.BlackBox(density, parameters), draws=100, **options)
    assert_moments(post.summary()["rate"], 3 / 4, 3**0.5 / 4)
    assert_moments(post.summary()["shares[2]"], 1 / 2, (1 / 4 / 7) ** 0.5)
    if find_spec("pandas"):  # sensitivity needs it
        with pytest.raises(drey.Error, match="does not separate the prior"):
            post.sensitivity()
    with ThreadPool(2) as pool:
        pooled = drey.sample(drey.BlackBox(density, parameters, pool=pool), draws=5, **options)
    assert np.array_equal(pooled["rate"], post["rate"][:, :5])


@pytest.mark.parametrize(
    "f, options, error, message",
    [
        (lambda theta: {}["missing"], {}, KeyError, "missing"),
        (lambda theta: (0.0, "blob"), {}, drey.ModelError, "one number"),
        (lambda theta: np.random.normal(), {}, drey.ModelError, "different values for the same point"),
        (lambda theta: -np.inf, {}, drey.Error, "black-box function is not finite"),
        (lambda theta: 0.0, {"kernel": "nuts"}, drey.InputError, "use slice"),
        (lambda theta: 0.0, {"kernel": "elliptical"}, drey.InputError, "use slice"),
        (lambda theta: 0.0, {"cluster": "local"}, drey.InputError, "only in this process"),
    ],
)
def test_refused(f, options, error, message):
    with pytest.raises(error, match=message):
        drey.sample(drey.BlackBox(f, 1), progress=False, **options)
