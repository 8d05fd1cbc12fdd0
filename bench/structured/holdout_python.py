"""The held-out posteriors that are written in Python. Its arguments are a posterior's name and the file to export."""

import sys

import numpy as np
from bench.structured.holdout import from_r
from bench.structured.simulate import Array

import drey_export


def growth(path: str) -> None:
    """A logistic growth curve for each plot of nlme's Soybean, centred, whose residual sd is a power of its height."""
    import jax
    import numpyro
    import numpyro.distributions as dist

    def model(plot: Array, day: Array, weight: Array) -> None:
        # The logarithms of the asymptote, the day of half growth and the time scale.
        mean = numpyro.sample("mean", dist.Normal(np.log([20, 55, 8]), 0.5).to_event(1))
        sd = numpyro.sample("sd", dist.HalfNormal(np.full(3, 0.5)).to_event(1))
        with numpyro.plate("plot", plots):
            curve = numpyro.sample("curve", dist.Normal(mean, sd).to_event(1))
        asymptote, middle, scale = jax.numpy.exp(curve)[plot].T
        height = asymptote * jax.nn.sigmoid((day - middle) / scale)
        sigma, power = numpyro.sample("sigma", dist.HalfNormal(1)), numpyro.sample("power", dist.Normal(1, 0.5))
        with numpyro.plate("row", len(weight)):
            numpyro.sample("weight", dist.Normal(height, sigma * height**power), obs=weight)

    table = from_r("transform(nlme::Soybean, Plot = as.integer(Plot) - 1)")
    plots = table["Plot"].nunique()
    columns = table["Plot"].to_numpy(), table["Time"].to_numpy(float), table["weight"].to_numpy()
    drey_export.numpyro_model(model, columns, path=path)


def dynamic_regression(path: str) -> None:
    """The DAX's daily returns on the FTSE's, with a coefficient that is a centred random walk."""
    import pymc as pm

    returns = from_r("100 * diff(log(EuStockMarkets))")
    with pm.Model() as model:
        alpha, tau, sigma = pm.Normal("alpha", 0, 1), pm.HalfNormal("tau", 0.1), pm.HalfNormal("sigma", 1)
        beta = pm.GaussianRandomWalk("beta", sigma=tau, init_dist=pm.Normal.dist(1, 1), shape=len(returns))
        pm.Normal("y", alpha + beta * returns["FTSE"].to_numpy(), sigma, observed=returns["DAX"].to_numpy())
    drey_export.pymc_model(model, path)


if __name__ == "__main__":
    {"growth": growth, "dynamic-regression": dynamic_regression}[sys.argv[1]](sys.argv[2])
