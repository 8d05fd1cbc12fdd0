"""Samples the example of one extra, in an environment that has only that extra, and checks the posterior mean."""

import sys

import numpy as np

import drey

STAN = "parameters { real mu; } model { mu ~ normal(0, 1); 1 ~ normal(mu, 1); }"


def none():
    return drey.sample(STAN, seed=1)["mu"], 0.5


def numpyro():
    import numpyro
    import numpyro.distributions as dist

    from drey.numpyro import MCMC, NUTS

    def model(y):
        numpyro.sample("y", dist.Normal(numpyro.sample("mu", dist.Normal(0, 1)), 1), obs=y)

    mcmc = MCMC(NUTS(model), num_warmup=500, num_samples=1000, num_chains=4)
    mcmc.run(1, np.ones(1))
    return np.append(mcmc.get_samples()["mu"], drey.sample(model, np.ones(1), seed=2)["mu"]), 0.5


def pymc():
    import pymc as pm

    with pm.Model():
        pm.Normal("y", pm.Normal("mu"), observed=1.0)
        return np.append(drey.sample(seed=1)["mu"], drey.pymc.sample(random_seed=2)["posterior"]["mu"]), 0.5


def enumeration():
    """Given z, the mean of mu is (1 - z) / 2, and the odds of z = 1 are exp(1/4)."""
    import numpyro
    import numpyro.distributions as dist

    def model():
        z = numpyro.sample("z", dist.Bernoulli(0.5))
        numpyro.sample("y", dist.Normal(numpyro.sample("mu", dist.Normal(0, 1)) + z, 1), obs=1.0)

    post = drey.sample(model, seed=1)
    assert "z" not in post, "z was sampled, not marginalised"
    return post["mu"], 0.5 / (1 + np.exp(0.25))


def arviz():
    import arviz as az

    post = drey.sample(STAN, seed=1)
    assert "mu" in az.summary(post).index
    post.to_netcdf("run.nc")
    return az.from_netcdf("run.nc")["posterior"]["mu"], 0.5


if __name__ == "__main__":
    draws, want = globals()[sys.argv[1]]()
    mean = float(np.mean(draws))
    print(f"{sys.argv[1]}: the posterior mean is {mean:.3f}, want {want:.3f}")
    assert abs(mean - want) < 0.1  # 4 MCSE, for a standard deviation of 0.75 and an ESS of 1000
