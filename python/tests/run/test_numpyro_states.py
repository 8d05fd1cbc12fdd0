"""Runs that continue from a saved state of drey.numpyro.MCMC."""

import pickle

import numpy as np
import pytest
from test_cluster import cluster  # noqa: F401

import drey
from drey.warnings import NoteWarning

jax = pytest.importorskip("jax")
numpyro = pytest.importorskip("numpyro")
dist, infer = numpyro.distributions, drey.numpyro


def ridge(size):
    """Only a dense or low-rank mass matrix allows long steps. The sum has nearly the standard deviation 0.01."""
    total = numpyro.sample("x", dist.Normal(0, 1).expand([size])).sum()
    numpyro.sample("y", dist.Normal(numpyro.deterministic("total", total), 0.01), obs=1.0)


def funnel(size, mean=1.0):
    total = numpyro.sample("total", dist.Normal(mean, 1))
    numpyro.sample("x", dist.Normal(0, jax.numpy.exp(total)).expand([size]))


def ran(model, *args, state=None, draws=400, chains=3, **options):
    lengths = {"num_warmup": 400 if state is None else 0, "num_samples": draws, "num_chains": chains}
    mcmc = infer.MCMC(infer.NUTS(model), **lengths, progress_bar=False, **options)
    mcmc.post_warmup_state = pickle.loads(pickle.dumps(jax.device_get(state)))
    mcmc.run(1 if state is None else 2, *args, extra_fields=("num_steps", "adapt_state.step_size", "accept_prob"))
    return mcmc


def with_adaptation(state, **fields):
    return state._replace(adapt_state=state.adapt_state._replace(**fields))


@pytest.mark.parametrize(
    "model, size, kernel, there",
    [(ridge, 2, "nuts", True), (ridge, 120, "nuts", False), (funnel, 8, "split", False)],
    ids=["dense on a cluster", "low rank", "map"],
)
@pytest.mark.long
def test_a_state_carries_its_tuning(model, size, kernel, there, request):
    place = {"cluster": request.getfixturevalue("cluster")} if there else {}
    first = ran(model, size, kernel=kernel, **place)
    state = first.last_state
    assert ("map" in state.adapt_state.mm_state.parsed()) == (size > 2)
    second = ran(model, size, state=state, **place)
    settings = second.posterior.run["settings"]
    assert (settings["kernel"], settings["warmup"]) == (kernel, 0)
    before, after = first.get_extra_fields(), second.get_extra_fields()
    used = first.posterior.run["settings"].get("step_size") or np.median(before["adapt_state.step_size"])
    assert settings["step_size"] == used  # the statistic of split has a jitter
    assert not after["diverging"].any()
    assert abs(after["accept_prob"].mean() - before["accept_prob"].mean()) < 0.06  # 5 MCSE at an sd of 0.3
    row = second.posterior.summary()["total"]
    assert abs(row["mean"] - 1) < 5 * row["mcse_mean"]
    assert abs(row["sd"] - (0.01 if model is ridge else 1)) < 5 * row["mcse_sd"]
    assert np.all(second.last_state.i == 1200)
    if kernel == "nuts":  # with tiny steps, each chain stays at its own position
        still = with_adaptation(state, step_size=np.full(3, 1e-9))
        assert np.allclose(ran(model, size, state=still, draws=1).get_samples()["x"], state.z["x"], atol=1e-4)
        return
    with pytest.warns(NoteWarning, match="warm up again for 400 iterations.*has changed"):
        row = ran(model, size, 3.0, state=state).posterior.summary()["total"]
    assert abs(row["mean"] - 3) < 5 * row["mcse_mean"]


def test_a_state_of_numpyro_and_a_replaced_matrix():
    covariance = np.linalg.inv(np.eye(2) + 1e4)
    theirs = infer.NUTS(ridge, dense_mass=True, step_size=0.5, inverse_mass_matrix=covariance)
    state = theirs.init(jax.random.key(0), 0, {"x": np.array([0.5, 0.5])}, model_args=(2,))
    mcmc = ran(ridge, 2, state=state, draws=50, chains=1)
    assert not mcmc.get_extra_fields()["diverging"].any()
    assert mcmc.last_state.adapt_state.step_size == 0.5
    state = with_adaptation(mcmc.last_state, inverse_mass_matrix={("x",): np.full(2, 1e-18)})
    assert np.allclose(ran(ridge, 2, state=state, draws=1, chains=1).get_samples()["x"], state.z["x"], atol=1e-4)


def test_nothing_to_sample():
    def model():
        numpyro.deterministic("two", 2 * numpyro.sample("one", dist.Dirichlet(np.ones(1))))

    mcmc = infer.MCMC(infer.NUTS(model), num_warmup=1, num_samples=3, num_chains=2, progress_bar=False)
    mcmc.run(0)
    assert mcmc.get_samples()["two"].tolist() == [[2.0]] * 6


def test_warmup_pads_to_the_threshold_of_the_plan():
    from drey.numpyro.mcmc import _MAP_TRANSITIONS

    post = drey.sample("eight-schools", chains=1, warmup=400, draws=1, seed=1, progress=False)
    assert f"the run has fewer than {_MAP_TRANSITIONS} iterations" in post.run["plan"]["summary"]


def test_narrowed_draws_stay_inside_their_support():
    """Of the posterior Beta(0.02, 0.02), 35 % is closer to 1 than float32 can tell, and 9 % is below its tiny."""
    from drey_export.widening import x64

    with x64(False):
        mcmc = ran(lambda: numpyro.sample("p", dist.Beta(0.02, 0.02)))
        p, exact = mcmc.get_samples()["p"], mcmc.posterior["p"].ravel()
        assert p.dtype == np.float32 and exact.min() < 1e-46 and np.float32(exact.max()) == 1
        assert np.isfinite(jax.scipy.special.logit(p)).all()
    np.testing.assert_allclose(p, exact, rtol=2.0**-23, atol=np.finfo(np.float32).tiny)
