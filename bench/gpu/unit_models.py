"""Models with a block of parameters for each person, gene or region, as NumPyro's users write them."""

from typing import Any

import jax.numpy as jnp
import numpy as np
import numpyro.distributions as dist
from bench.gpu.model_parts import Model, bernoulli, observe, scaled, vector
from numpy.random import Generator
from numpyro import plate, sample


def irt_2pl(rng: Generator, size: float) -> Model:
    """Item response theory with centred priors: each person answers 30 of the items."""
    persons, items, each = scaled(size, 10_000), max(40, scaled(size, 500)), 30
    ability, difficulty = rng.normal(size=persons), rng.normal(-0.3, 1.1, items)
    slope = rng.lognormal(0.1, 0.35, items)
    person: Any = np.repeat(np.arange(persons), each)
    item = np.concatenate([rng.choice(items, each, replace=False) for _ in range(persons)])

    def model(person: Any, item: Any, y: Any) -> None:
        mu_b = sample("mu_b", dist.Normal(0, 2))
        sigma_b, sigma_a = sample("sigma_b", dist.HalfNormal(2)), sample("sigma_a", dist.HalfNormal(1))
        theta = vector("theta", persons)
        with plate("items", items):
            a, b = sample("a", dist.LogNormal(0, sigma_a)), sample("b", dist.Normal(mu_b, sigma_b))
        observe(dist.BernoulliLogits(a[item] * (theta[person] - b[item])), y)

    y = bernoulli(rng, slope[item] * (ability[person] - difficulty[item]))
    return Model(model, {"person": person, "item": item, "y": y})


def gene_counts(rng: Generator, size: float) -> Model:
    """Negative binomial counts [gene, sample], with a mean, a fold change and a dispersion for each gene."""
    genes, samples = scaled(size, 15_000), 24
    treated, log_size = np.arange(samples) % 2 * 1.0, rng.normal(0, 0.25, samples)
    true_base, true_change = rng.normal(4, 1.8, (genes, 1)), rng.normal(0, 0.4, (genes, 1))
    concentration = np.exp(2 + 0.25 * (true_base - 4) + rng.normal(0, 0.5, (genes, 1)))
    mean = np.exp(true_base + true_change * treated + log_size)

    def model(treated: Any, log_size: Any, y: Any) -> None:
        mu, sd_base = sample("mu", dist.Normal(4, 3)), sample("sd_base", dist.HalfNormal(3))
        sd_lfc, sd_disp = sample("sd_lfc", dist.HalfNormal(1)), sample("sd_disp", dist.HalfNormal(1))
        d0, d1 = sample("d0", dist.Normal(-2, 2)), sample("d1", dist.Normal(0, 1))
        with plate("genes", genes, dim=-2):
            base, lfc = sample("base", dist.Normal(mu, sd_base)), sample("lfc", dist.Normal(0, sd_lfc))
            log_disp = sample("log_disp", dist.Normal(d0 + d1 * (base - 4), sd_disp))
            with plate("samples", samples, dim=-1):
                sample("y", dist.NegativeBinomial2(jnp.exp(base + lfc * treated + log_size), jnp.exp(-log_disp)), obs=y)

    y = rng.negative_binomial(concentration, concentration / (concentration + mean))
    return Model(model, {"treated": treated, "log_size": log_size, "y": y})


def conjoint_mnl(rng: Generator, size: float) -> Model:
    """A multinomial logit with correlated tastes. x is [person, task, option, attribute]: a price and indicators."""
    people, tasks, options, k = scaled(size, 3000), 12, 4, 12
    loadings = rng.normal(size=(k, 2))
    true_root = np.linalg.cholesky(loadings @ loadings.T + 2 * np.eye(k))
    true_root *= (rng.uniform(0.4, 1.2, k) / np.linalg.norm(true_root, axis=1))[:, None]
    true_taste = rng.normal(0, 0.8, k) + rng.normal(size=(people, k)) @ true_root.T
    x = rng.binomial(1, 0.4, (people, tasks, options, k)).astype(float)
    x[..., 0] = rng.choice(np.linspace(-1, 1, 5), (people, tasks, options))
    utility = np.einsum("ptok,pk->pto", x, true_taste) + rng.gumbel(size=(people, tasks, options))

    def model(x: Any, y: Any) -> None:
        tau = sample("tau", dist.HalfNormal(1.5).expand([k]).to_event(1))
        root = tau[:, None] * sample("L", dist.LKJCholesky(k, 2))
        with plate("people", people):
            taste = vector("z", k) @ root.T
        logits = jnp.einsum("ptok,pk->pto", x, vector("mu", k, 2) + taste)
        observe(dist.CategoricalLogits(logits).to_event(1), y)

    return Model(model, {"x": x, "y": np.argmax(utility, -1)})


def dynamic_skill(rng: Generator, size: float) -> Model:
    """A Bradley-Terry model whose skills follow a random walk over the seasons."""
    players, seasons, matches = scaled(size, 1000), 20, scaled(size, 200_000)
    true_skill = np.vstack([rng.normal(0, 0.9, players), rng.normal(0, 0.2, (seasons - 1, players))]).cumsum(0)
    season, home = rng.integers(seasons, size=matches), rng.integers(players, size=matches)
    away = (home + rng.integers(1, players, matches)) % players

    def model(season: Any, home: Any, away: Any, y: Any) -> None:
        start = sample("sd_start", dist.HalfNormal(1)) * vector("start", players)
        steps = sample("steps", dist.Normal().expand([seasons - 1, players]).to_event(2))
        skill = jnp.cumsum(jnp.vstack([start, sample("sd_step", dist.HalfNormal(0.5)) * steps]), axis=0)
        observe(dist.BernoulliLogits(sample("advantage", dist.Normal()) + skill[season, home] - skill[season, away]), y)

    y = bernoulli(rng, 0.25 + true_skill[season, home] - true_skill[season, away])
    return Model(model, {"season": season, "home": home, "away": away, "y": y})


def matrix_factorisation(rng: Generator, size: float) -> Model:
    """Ratings with biases and five factors, which are identified only up to a rotation."""
    users, items, ratings, k = scaled(size, 5000), scaled(size, 1000), scaled(size, 300_000), 5
    popularity = rng.lognormal(0, 1, items)
    user, item = rng.integers(users, size=ratings), rng.choice(items, ratings, p=popularity / popularity.sum())
    products = (rng.normal(size=(users, k))[user] * rng.normal(0, 0.3, (items, k))[item]).sum(-1)
    biases = rng.normal(0, 0.4, users)[user] + rng.normal(0, 0.5, items)[item]

    def model(user: Any, item: Any, y: Any) -> None:
        sd = {name: sample("sd_" + name, dist.HalfNormal(1)) for name in ("noise", "user", "item", "factor")}
        with plate("users", users):
            by_user, u = sample("by_user", dist.Normal(0, sd["user"])), vector("u", k)
        with plate("items", items):
            by_item, v = sample("by_item", dist.Normal(0, sd["item"])), vector("v", k, sd["factor"])
        mean = sample("mu", dist.Normal(3, 2)) + by_user[user] + by_item[item] + (u[user] * v[item]).sum(-1)
        observe(dist.Normal(mean, sd["noise"]), y)

    return Model(model, {"user": user, "item": item, "y": 3.5 + biases + products + rng.normal(0, 0.8, ratings)})


LAGS = 8


def media_response(media: Any, decay: Any, half: Any, slope: Any) -> Any:
    """Returns the Hill saturation of the geometric adstock of media [region, week, channel]."""
    weeks = media.shape[1] - LAGS + 1
    weights = [decay**lag for lag in range(LAGS)]
    stock = sum(w * media[:, LAGS - 1 - lag :][:, :weeks] for lag, w in enumerate(weights)) / sum(weights)
    return stock**slope / (stock**slope + half**slope)


def geo_mmm(rng: Generator, size: float) -> Model:
    """A marketing mix model with an effect for each region and channel, and a weekly baseline."""
    geos, weeks, channels = scaled(size, 210), 156, 8
    lagged = (weeks + LAGS - 1, channels)
    media = rng.gamma(2, 0.5, lagged) * rng.gamma(3, 1 / 3, (geos, *lagged))
    controls = rng.normal(size=(geos, weeks, 2))
    curves = [rng.uniform(low, high, channels) for low, high in ((0.2, 0.7), (0.6, 1.5), (0.9, 1.6))]
    true_beta = np.exp(rng.normal(-0.5, 0.4, channels) + rng.normal(0, 0.3, (geos, 1, channels)))
    baseline = rng.normal(size=(geos, 1)) + 0.5 * np.sin(np.arange(weeks) * 2 * np.pi / 52) + controls @ [0.3, -0.2]

    def model(media: Any, controls: Any, y: Any) -> None:
        with plate("channels", channels):
            decay, half = sample("decay", dist.Beta(2, 2)), sample("half", dist.LogNormal(0, 0.5))
            slope, log_beta = sample("slope", dist.LogNormal(0, 0.3)), sample("log_beta", dist.Normal())
            eta = sample("eta", dist.HalfNormal(0.5))
            with plate("geos", geos):
                beta = jnp.exp(log_beta + eta * sample("z", dist.Normal()))
        mean = vector("geo", geos, 2)[:, None] + vector("week", weeks) + controls @ vector("gamma", 2)
        mean += (media_response(media, decay, half, slope) * beta[:, None]).sum(-1)
        sample("y", dist.Normal(mean, sample("sigma", dist.HalfNormal(1))).to_event(2), obs=y)

    y = baseline + (media_response(media, *curves) * true_beta).sum(-1) + rng.normal(0, 0.3, (geos, weeks))
    return Model(model, {"media": media, "controls": controls, "y": y})


BUILDERS = (irt_2pl, gene_counts, conjoint_mnl, dynamic_skill, matrix_factorisation, geo_mmm)
