"""The models of hierarchical.py, and three simple ones, in NumPyro. Sites have the names that drey gives them.

Stan programs keep their parameterisation. Formulas are non-centred, and have drey's default priors, rounded.
"""

from collections.abc import Callable
from typing import Any, TypeAlias

import jax
import jax.numpy as jnp
import numpy as np
import numpyro.distributions as dist
from numpyro import deterministic, factor, sample
from scipy.interpolate import CubicSpline

Data: TypeAlias = dict[str, Any]  # NumPy arrays


def standard(name: str, *shape: int) -> Any:
    return sample(name, dist.Normal(0, 1).expand([int(n) for n in shape]))


def eight_schools(d: Data) -> None:
    theta = sample("mu", dist.Normal(0, 5)) + sample("tau", dist.HalfCauchy(5)) * standard("z", 8)
    sample("y", dist.Normal(theta, d["sigma"]), obs=d["y"])


def radon(d: Data) -> None:
    level = sample("mu", dist.Normal(0, 10)) + sample("tau", dist.HalfNormal(1)) * standard("z", d["J"])
    mean = level[d["county"]] + sample("beta", dist.Normal(0, 10)) * d["floor"]
    sample("y", dist.Normal(mean, sample("sigma", dist.HalfNormal(1))), obs=d["y"])


def logistic_regression(d: Data) -> None:
    sample("y", dist.Bernoulli(logits=d["X"] @ standard("beta", d["K"])), obs=d["y"])


def fixed_effects(columns: Data, location: float) -> Any:
    total = sample("Intercept_base", dist.Normal(location, 2.5))
    for name, x in columns.items():
        total += sample(name, dist.Normal(0, 2.5 / x.std())) * (x - x.mean())
    return total


def random_intercept(d: Data, group: str) -> Any:
    levels, index = np.unique(d[group], return_inverse=True)
    effects = sample(f"sd_{group}", dist.HalfNormal(2.5)) * standard(f"z_{group}", len(levels))
    return deterministic(f"r_{group}", effects)[index]


def slopes(d: Data) -> None:
    logit = fixed_effects({"x": d["x"], "w": d["w"]}, 0.3)
    design = np.stack([np.ones_like(d["x"]), d["x"], d["w"]], axis=1)
    for group in "subject", "item":
        levels, index = np.unique(d[group], return_inverse=True)
        scales = sample(f"sd_{group}", dist.HalfNormal(2.5).expand([3]))
        cholesky = scales[:, None] * sample(f"cor_{group}_factor", dist.LKJCholesky(3, 1))
        effects = deterministic(f"r_{group}", standard(f"z_{group}", len(levels), 3) @ cholesky.T)
        logit += (effects[index] * design).sum(axis=1)
    sample("y", dist.Bernoulli(logits=logit), obs=d["y"])


def smooth_basis(x: Any, k: int = 10) -> Any:
    """Returns the basis of regress.SmoothAtKnots for even knots, which a formula nearly takes for a uniform x."""
    knots = np.linspace(0, 1, k)
    root = np.sqrt(np.r_[0.5, np.ones(k - 2), 0.5] / (k - 1))[:, None]
    low, high = np.minimum.outer(knots, knots), np.maximum.outer(knots, knots)
    wiener = 420 * low**2 * (3 * high - low) / 6  # the covariance of an integrated Wiener process
    lines = root * np.vander(knots, 2)
    detrend = (np.eye(k) - lines @ np.linalg.pinv(lines)) * root.T
    directions, variances, _ = np.linalg.svd(detrend @ wiener @ detrend.T)
    values = (directions * np.sqrt(variances) / root)[:, : k - 2]
    return CubicSpline(knots, values, bc_type="natural")((x - x.min()) / np.ptp(x))


def smooths(d: Data) -> None:
    log_rate = fixed_effects({f"line_{x}": d[x] for x in "abcd"}, 1) + random_intercept(d, "site")
    for x in "abcd":
        scale = sample(f"sd_s({x})", dist.FoldedDistribution(dist.StudentT(4, 0, 2.5)))
        log_rate += smooth_basis(d[x]) @ (scale * standard(f"z_{x}", 8))
    factor("y", d["y"] * log_rate - jnp.exp(log_rate))


def crossed(d: Data) -> None:
    logit = fixed_effects({"x": d["x"]}, 0.1) + random_intercept(d, "user") + random_intercept(d, "item")
    sample("y", dist.Bernoulli(logits=logit), obs=d["y"])


def correlated(mean: dist.Distribution, scale: float, count: int) -> Any:
    """Returns three correlated effects, [3, count]."""
    cholesky = sample("s", dist.HalfNormal(scale).expand([3]))[:, None] * sample("L", dist.LKJCholesky(3, 2))
    return sample("mu", mean.expand([3]))[:, None] + cholesky @ standard("z", 3, count)


def occupancy(d: Data) -> None:
    intercept, slope, detection = correlated(dist.Normal(0, 2), 2, d["S"])[:, :, None]
    logit = intercept + slope * d["x"]
    present = logit + d["y"] * detection - d["K"] * jax.nn.softplus(detection)
    factor("y", jnp.where(d["y"] > 0, present, jax.nn.softplus(present)) - jax.nn.softplus(logit))


def learning(d: Data) -> None:
    z = jnp.stack([standard(name, d["N"]) for name in ("za", "zb", "zt")])
    x = standard("mu", 3)[:, None] + sample("s", dist.HalfNormal(0.5).expand([3]))[:, None] * z
    up, down, sensitivity = jax.nn.sigmoid(0.07056 * x**3 + 1.5976 * x)  # Stan's Phi_approx

    def trial(values: Any, row: Any) -> Any:
        second, reward = row
        rate = jnp.stack([~second, second]) * jnp.where(reward > 0, up, down)
        return values + rate * (reward - values), values[1] - values[0]

    chose_second = d["choice"].T == 2
    _, advantage = jax.lax.scan(trial, jnp.zeros((2, d["N"])), (chose_second, d["reward"].T))
    sample("choice", dist.Bernoulli(logits=10 * sensitivity * advantage), obs=chose_second.astype(int))


def pk(d: Data) -> None:
    subjects = jnp.exp(correlated(dist.Normal(np.array([0, 1, 3.5]), 1), 0.5, d["N"]))
    excess, clearance, volume = subjects[:, d["id"] - 1]
    ke = clearance / volume
    ka = excess + ke
    concentration = 320 * ka / (volume * excess) * (jnp.exp(-ke * d["t"]) - jnp.exp(-ka * d["t"]))
    sample("y", dist.Normal(jnp.log(concentration), sample("sigma", dist.HalfNormal(0.5))), obs=np.log(d["y"]))


def bym2(d: Data) -> None:
    rho = sample("rho", dist.Beta(0.5, 0.5))
    phi = sample("phi", dist.ImproperUniform(dist.constraints.zero_sum(1), (), (int(d["N"]),)))
    factor("icar", -0.5 * (phi[d["node1"] - 1] - phi[d["node2"] - 1]) ** 2)
    effect = jnp.sqrt(rho / d["scaling"]) * phi + jnp.sqrt(1 - rho) * standard("u", d["N"])
    log_rate = d["log_expected"] + sample("alpha", dist.Normal(0, 5)) + sample("beta", dist.Normal(0, 5)) * d["x"]
    log_rate += sample("sigma", dist.HalfNormal(1)) * effect
    factor("y", d["y"] * log_rate - jnp.exp(log_rate))


def volatility(d: Data) -> None:
    mu = sample("mu", dist.Normal(0, 5))
    phi = sample("phi", dist.Uniform(-1, 1))
    sigma = sample("sigma", dist.HalfNormal(1))
    u = sample("u", dist.ImproperUniform(dist.constraints.real, (), (int(d["T"]),)))
    factor("first", dist.Normal(mu, sigma / jnp.sqrt(1 - phi**2)).log_prob(u[0]))
    factor("rest", dist.Normal(mu + phi * (u[:-1] - mu), sigma).log_prob(u[1:]))
    factor("y", -0.5 * (u + d["y"] ** 2 * jnp.exp(-u)))


SIMPLE = (eight_schools, radon, logistic_regression)
HIERARCHICAL = (slopes, smooths, crossed, occupancy, learning, pk, bym2, volatility)
MODELS: dict[str, Callable[[Data], None]] = {m.__name__.replace("_", "-"): m for m in SIMPLE + HIERARCHICAL}
