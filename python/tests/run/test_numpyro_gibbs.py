"""NumPyro's HMCECS and HMCGibbs under drey.numpyro.MCMC."""

import numpy as np
import pytest

import drey

jax = pytest.importorskip("jax")
numpyro = pytest.importorskip("numpyro")
jnp, dist, infer = jax.numpy, numpyro.distributions, drey.numpyro

COUNTS = np.random.default_rng(0).poisson(3.0, 2000)


def counts(y, rows=100):
    """The posterior is Gamma(1 + sum(y), 1 + len(y))."""
    rate = numpyro.sample("rate", dist.Exponential(1))
    with numpyro.plate("rows", len(y), subsample_size=rows):
        batch = numpyro.subsample(y, event_dim=0)
        numpyro.deterministic("residual", batch - rate)
        numpyro.sample("y", dist.Poisson(rate), obs=batch)


def ran(kernel, *args):
    mcmc = infer.MCMC(kernel, num_warmup=150, num_samples=1000, progress_bar=False)
    mcmc.run(1, *args)
    return mcmc


def assert_moments(post, name, mean, sd):
    row = post.summary()[name]
    assert abs(row["mean"] - mean) < 5 * row["mcse_mean"]
    assert abs(row["sd"] - sd) < 5 * row["mcse_sd"]


@pytest.mark.filterwarnings("ignore::drey.warnings.SubsamplingWarning")
def test_hmcecs():
    proxy = infer.HMCECS.taylor_proxy({"rate": 3.0}, degree=1)
    mcmc = ran(infer.HMCECS(infer.NUTS(counts), num_blocks=5, proxy=proxy), COUNTS)
    first = mcmc.posterior
    mcmc.post_warmup_state = mcmc.last_state
    mcmc.run(2, COUNTS, extra_fields=["hmc_state.adapt_state.step_size"])
    step_sizes = mcmc.get_extra_fields()["hmc_state.adapt_state.step_size"]
    assert np.all(step_sizes == mcmc.post_warmup_state.hmc_state.adapt_state.step_size)
    direct = drey.sample(counts, COUNTS, kernel="hmcecs", blocks=5, proxy="taylor1", chains=1, seed=1, progress=False)
    for post in (first, mcmc.posterior, direct):
        settings = [post.run["settings"][name] for name in ("kernel", "subsample", "blocks", "proxy")]
        assert settings == ["hmcecs", "rows=100", 5, "taylor1"]
        assert list(post) == ["rate"]
        assert_moments(post, "rate", (1 + COUNTS.sum()) / 2001, (1 + COUNTS.sum()) ** 0.5 / 2001)


def test_hmcecs_refuses():
    with pytest.raises(drey.InputError, match="subsamples no plate"):
        ran(infer.HMCECS(infer.NUTS(counts)), COUNTS, None)
    with pytest.raises(drey.InputError, match="no equivalent of this proxy"):
        ran(infer.HMCECS(infer.NUTS(counts), proxy=lambda *_: None), COUNTS)


def switched():
    k = numpyro.sample("k", dist.Bernoulli(0.3))
    x = numpyro.sample("x", dist.Normal(0, 1))
    s = numpyro.sample("s", dist.LogNormal(x + 20 * k, 1))
    numpyro.deterministic("noise", jnp.log(s) - x - 20 * k)


def test_hmcgibbs_draws_its_sites_jointly():
    """Updates of one site never change k, and values from two calls would not fit each other."""

    def draw(rng_key, gibbs_sites, hmc_sites):
        first, second = jax.random.split(rng_key)
        k = dist.Bernoulli(0.3).sample(first)
        return {"k": k, "s": dist.LogNormal(hmc_sites["x"] + 20 * k, 1).sample(second)}

    mcmc = ran(infer.HMCGibbs(infer.NUTS(switched), draw, ["s", "k"]))
    first = mcmc.posterior
    assert mcmc.last_state.z["s"] == mcmc.get_samples()["s"][-1]  # constrained, as in NumPyro
    mcmc.post_warmup_state = mcmc.last_state
    mcmc.run(2)
    assert mcmc.posterior.run["settings"]["warmup"] == 0
    for post in (first, mcmc.posterior):
        assert abs(post["k"].mean() - 0.3) < 5 * (0.21 / 1000) ** 0.5
        assert_moments(post, "x", 0, 1)
        assert_moments(post, "noise", 0, 1)


def bounded():
    numpyro.sample("x", dist.Uniform(0, numpyro.sample("top", dist.Exponential(1))))


@pytest.mark.parametrize(
    "site, draw, message",
    [
        ("y", lambda **_: {}, "'y' is not a sampled site"),
        ("top", lambda **_: {"top": 1.0}, "support of 'x' depends"),
        ("x", lambda **_: {}, "must return a dict with the values of x"),
        ("x", lambda **_: {"x": np.ones(2)}, r"shape \(2,\), want \(\)"),
        ("x", lambda hmc_sites, **_: {"x": float(hmc_sites["top"])}, "can't trace gibbs_fn.*test_numpyro_gibbs.py"),
    ],
)
def test_hmcgibbs_refuses(site, draw, message):
    with pytest.raises(drey.ModelError, match=message):
        ran(infer.HMCGibbs(infer.NUTS(bounded), draw, [site]))
