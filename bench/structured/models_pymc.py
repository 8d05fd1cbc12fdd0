"""The programs of stan/ in PyMC, for nutpie. Each takes the same data and has the same measured sites."""

from collections.abc import Callable
from typing import Any

import numpy as np
import pymc as pm
import pytensor
import pytensor.tensor as pt
from bench.structured.simulate import StanData


def normal(name: str, mean: Any, sd: Any, size: int, centred: bool) -> Any:
    if centred:
        return pm.Normal(name, mean, sd, shape=size)
    return mean + sd * pm.Normal(name, shape=size)


def intrinsic_car(name: str, size: int, node1: Any, node2: Any) -> Any:
    """A field with a hard sum-to-zero constraint, like Stan's sum_to_zero_vector. Nodes count from 1."""
    field = pm.Flat(name, shape=size, default_transform=pm.distributions.transforms.ZeroSumTransform([-1]))
    pm.Potential(f"{name}_prior", -0.5 * pt.sum(pt.sqr(field[node1 - 1] - field[node2 - 1])))
    return field


def glmm(d: StanData) -> None:
    alpha, b = pm.Normal("alpha", 0, 5), pm.Normal("b", 0, 5, shape=d["K"])
    sds = pm.HalfNormal("sds", 2.5, shape=d["F"] + d["slope"])
    effects = [normal(f"u{f}", 0, sds[f], int(size), d["centred"]) for f, size in enumerate(d["levels"])]
    pm.Deterministic("intercepts", pt.concatenate(effects))
    means = d["X"].mean(axis=0)
    pm.Deterministic("Intercept", alpha - pt.dot(means, b))
    mu = alpha + pt.dot(d["X"] - means, b)
    for effect, level in zip(effects, d["level"], strict=True):
        mu += effect[level - 1]
    if d["slope"]:
        cor = pm.Deterministic("cor", 2 * pm.Beta("cor_unit", 2, 2) - 1)  # LKJ(2)
        mean, sd = sds[1] * cor / sds[0] * effects[0], sds[1] * pt.sqrt(1 - cor**2)
        slopes = pm.Deterministic("slopes", normal("v", mean, sd, int(d["levels"][0]), d["centred"]))
        mu += slopes[d["level"][0] - 1] * d["X"][:, 0]
    if d["binary"]:
        pm.Bernoulli("y", logit_p=mu, observed=d["y"])
    else:
        pm.Normal("y", mu, pm.HalfNormal("sigma", 2.5), observed=d["y"])


def item_response(d: StanData) -> None:
    mu, ability = pm.Normal("mu", 0, 5), pm.Normal("ability", shape=d["P"])
    u = normal("u", mu, pm.HalfNormal("sd_difficulty", 2.5), d["I"], d["centred"])
    v = normal("v", 0, pm.HalfNormal("sd_discrimination", 1), d["I"], d["centred"])
    difficulty, discrimination = pm.Deterministic("difficulty", u), pt.exp(pm.Deterministic("log_discrimination", v))
    item, person = d["item"] - 1, d["person"] - 1
    pm.Bernoulli("y", logit_p=discrimination[item] * (ability[person] - difficulty[item]), observed=d["y"])


def bym2(d: StanData) -> None:
    alpha, beta = pm.Normal("alpha", 0, 5), pm.Normal("beta", 0, 5)
    sigma, rho = pm.HalfNormal("sigma", 1), pm.Beta("rho", 0.5, 0.5)
    spatial = sigma * pt.sqrt(rho / d["scaling"]) * intrinsic_car("phi", d["N"], d["node1"], d["node2"])
    effect = pm.Deterministic("effect", normal("u", spatial, sigma * pt.sqrt(1 - rho), d["N"], d["centred"]))
    pm.Poisson("y", pt.exp(d["log_expected"] + alpha + beta * d["x"] + effect), observed=d["y"])


def autoregression(mean: Any, phi: Any, sd: Any, shape: tuple[int, ...], centred: bool) -> Any:
    """Stationary AR(1) series along the first axis."""
    stationary_sd = sd / pt.sqrt(1 - phi**2)
    if centred:
        u = pm.Flat("u", shape=shape)
        first = pm.logp(pm.Normal.dist(mean, stationary_sd), u[0])
        pm.Potential("u_prior", first.sum() + pm.logp(pm.Normal.dist(mean + phi * (u[:-1] - mean), sd), u[1:]).sum())
        return u
    u = pm.Normal("u", shape=shape)
    start = stationary_sd * u[0]
    rest, _ = pytensor.scan(lambda e, last, a: a * last + e, sd * u[1:], outputs_info=start, non_sequences=phi)
    return mean + pt.concatenate([start[None], rest])


def volatility(d: StanData) -> None:
    mu, phi, sigma = pm.Normal("mu", 0, 5), pm.Uniform("phi", -1, 1), pm.HalfNormal("sigma", 1)
    h = pm.Deterministic("h", autoregression(mu, phi, sigma, (d["T"],), d["centred"]))
    pm.Normal("y", 0, pt.exp(h / 2), observed=d["y"])


def local_level(d: StanData) -> None:
    tau, sigma = pm.HalfNormal("tau", 1), pm.HalfNormal("sigma", 2.5)
    if d["centred"]:
        level = pm.GaussianRandomWalk("level", sigma=tau, init_dist=pm.Normal.dist(0, 5), shape=d["T"])
    else:
        steps = pt.concatenate([pm.Normal("first", 0, 5, shape=1), tau * pm.Normal("u", shape=d["T"] - 1)])
        level = pm.Deterministic("level", pt.cumsum(steps))
    pm.Normal("y", level, sigma, observed=d["y"])


def space_time(d: StanData) -> None:
    alpha, rho = pm.Normal("alpha", 0, 5), pm.Uniform("rho", -1, 1)
    sd_space, sd_time, sd_interaction = (pm.HalfNormal(f"sd_{name}", 1) for name in ("space", "time", "interaction"))
    phi, periods = intrinsic_car("phi", d["N"], d["node1"], d["node2"]), np.arange(1, d["T"])
    space = pm.Deterministic("space", sd_space / np.sqrt(d["scaling"]) * phi)
    trend = pm.Deterministic("trend", sd_time * intrinsic_car("walk", d["T"], periods, periods + 1))
    interaction = autoregression(0, rho, sd_interaction, (d["T"], d["N"]), d["centred"])
    pm.Deterministic("interaction", interaction.T)
    log_rate = d["log_expected"] + alpha + space + trend[:, None] + interaction
    pm.Poisson("y", pt.exp(log_rate), observed=d["y"].reshape(d["T"], d["N"]))


MODELS: dict[str, Callable[[StanData], None]] = {
    f.__name__.replace("_", "-"): f for f in (glmm, item_response, bym2, volatility, local_level, space_time)
}


def build(program: str, data: StanData) -> pm.Model:
    with pm.Model() as model:
        MODELS[program](data)
    return model
