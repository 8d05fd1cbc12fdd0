"""Prints the StableHLO of NumPyro's vectorised NUTS: numpyro_nuts.py MODEL CHAINS, from the repository's root.

The model is an example, or one of bench/gpu, whose data are then arguments of the program.
"""

import json
import re
import sys
from pathlib import Path

import jax
import jax.numpy as jnp
import numpyro
import numpyro.distributions as dist
from bench.gpu import models
from numpyro.infer import MCMC, NUTS

numpyro.enable_x64()
EXAMPLES = Path("examples")


def eight_schools() -> None:
    data = json.loads((EXAMPLES / "eight-schools/schools.json").read_text())
    mu = numpyro.sample("mu", dist.Normal(0, 5))
    tau = numpyro.sample("tau", dist.HalfCauchy(5))
    z = numpyro.sample("z", dist.Normal(0, 1).expand([8]))
    numpyro.sample("obs", dist.Normal(mu + tau * z, jnp.array(data["sigma"], float)), obs=jnp.array(data["y"], float))


def radon() -> None:
    data = json.loads((EXAMPLES / "radon/radon.json").read_text())
    mu = numpyro.sample("mu", dist.Normal(0, 10))
    beta = numpyro.sample("beta", dist.Normal(0, 10))
    tau = numpyro.sample("tau", dist.HalfNormal(1))
    sigma = numpyro.sample("sigma", dist.HalfNormal(1))
    z = numpyro.sample("z", dist.Normal(0, 1).expand([data["J"]]))
    level = mu + tau * z[jnp.array(data["county"])] + beta * jnp.array(data["floor"], float)
    numpyro.sample("obs", dist.Normal(level, sigma), obs=jnp.array(data["y"]))


example = {"eight-schools": eight_schools, "radon": radon}.get(sys.argv[1])
model, data = (example, {}) if example else models.build(sys.argv[1], 1.0)


def run(key: jax.Array, data: dict[str, jax.Array]) -> object:
    mcmc = MCMC(
        NUTS(model),
        num_warmup=1000,
        num_samples=1000,
        num_chains=int(sys.argv[2]),
        chain_method="vectorized",
        progress_bar=False,
    )
    mcmc.run(key, **data)
    return mcmc.get_samples()


module = jax.jit(run).trace(jax.random.PRNGKey(0), data).lower(lowering_platforms=("cuda",)).as_text()
# The plugin may be older than JAX and lack fma. A product and a sum fuse into the same kernel.
FMA = r"%(\w+) = stablehlo\.fma (\S+), (\S+), (\S+) : (\S+)"
print(re.sub(FMA, r"%product\1 = stablehlo.multiply \2, \3 : \5\n%\1 = stablehlo.add %product\1, \4 : \5", module))
