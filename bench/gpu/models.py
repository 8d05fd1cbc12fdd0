"""NumPyro models of the kinds for which people rent a GPU, with simulated data.

`python -m bench.gpu.models NAME OUT.drey [--size FRACTION]` exports one. The size multiplies the numbers of rows and
of levels. The data depend only on the name and the size, so every process that builds a model has the same posterior.
"""

import argparse
from pathlib import Path
from typing import Any

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
from bench.gpu import unit_models
from bench.gpu.model_parts import Model, bernoulli, effects, observe, scaled, vector
from numpy.random import Generator
from numpyro import sample

DATA_SEED = 1


def schools(rng: Generator, size: float) -> Model:
    """Eight schools, at any size."""

    def model(s: Any, y: Any) -> None:
        observe(dist.Normal(sample("mu", dist.Normal(0, 5)) + 5 * effects("school", 8), s), y)

    errors = np.array([15.0, 10, 16, 11, 9, 11, 10, 18])
    return Model(model, {"s": errors, "y": np.array([28.0, 8, -3, 7, -1, 1, 18, 12])})


def sparse(rng: Generator, size: float) -> Model:
    """A sparse logistic regression in the shape of the German credit benchmark of many-chain papers."""
    rows, columns = scaled(size, 1000), 25
    x = rng.normal(size=(rows, columns))
    coefficients = rng.normal(0, 0.5, columns) * (rng.random(columns) < 0.4)

    def model(x: Any, y: Any) -> None:
        prior = dist.Gamma(0.5, 0.5)
        scale = sample("tau", prior) * sample("lam", prior.expand([columns]).to_event(1))
        observe(dist.BernoulliLogits(x @ (scale * vector("z", columns))), y)

    return Model(model, {"x": x, "y": bernoulli(rng, x @ coefficients)})


def logistic(rng: Generator, size: float) -> Model:
    """The shape of the covertype benchmark of NumPyro's paper, with correlated columns."""
    rows, columns = scaled(size, 581_012), 54
    x = rng.normal(size=(rows, columns)) + 0.7 * rng.normal(size=(rows, 1))

    def model(x: Any, y: Any) -> None:
        observe(dist.BernoulliLogits(x @ vector("b", columns)), y)

    return Model(model, {"x": x, "y": bernoulli(rng, x @ rng.normal(0, 0.2, columns))})


def wide(rng: Generator, size: float) -> Model:
    """A regularised horseshoe, as in genetics. One coefficient in a hundred is not zero."""
    rows, columns = scaled(size, 20_000), scaled(size, 2000)
    x = rng.normal(size=(rows, columns))
    relevant = max(1, columns // 100)

    def model(x: Any, y: Any) -> None:
        local = sample("lam", dist.HalfCauchy(1).expand([columns]).to_event(1))
        scale = 0.01 * sample("tau", dist.HalfNormal(1)) * local
        observe(dist.BernoulliLogits(x @ (scale / jnp.sqrt(1 + scale**2) * vector("z", columns))), y)

    return Model(model, {"x": x, "y": bernoulli(rng, x[:, :relevant] @ rng.normal(0, 0.4, relevant))})


def tennis(rng: Generator, size: float) -> Model:
    """A Bradley-Terry model in the shape of PyMC's GPU benchmark: a few players play most matches."""
    matches, players = scaled(size, 160_000), scaled(size, 4800)
    activity = rng.lognormal(0, 1.8, players)
    a, b = rng.choice(players, (2, matches), p=activity / activity.sum()).astype(np.int32)
    true_skill = rng.normal(0, 0.8, players)

    def model(a: Any, b: Any, y: Any) -> None:
        skill = effects("player", players)
        observe(dist.BernoulliLogits(skill[a] - skill[b]), y)

    return Model(model, {"a": a, "b": b, "y": bernoulli(rng, true_skill[a] - true_skill[b])})


def crossed(rng: Generator, size: float) -> Model:
    """A logistic regression with two crossed random intercepts."""
    rows, levels = scaled(size, 1_000_000), scaled(size, 10_000)
    x = rng.normal(size=rows)
    a, b = rng.integers(levels, size=(2, rows), dtype=np.int32)
    u, v = rng.normal(0, 0.5, (2, levels))

    def model(x: Any, a: Any, b: Any, y: Any) -> None:
        beta = vector("beta", 2, 2.5)
        observe(dist.BernoulliLogits(beta[0] + beta[1] * x + effects("a", levels)[a] + effects("b", levels)[b]), y)

    return Model(model, {"x": x, "a": a, "b": b, "y": bernoulli(rng, -1 + 0.5 * x + u[a] + v[b])})


def irt(rng: Generator, size: float) -> Model:
    """Two-parameter item response theory: person i answers item j."""
    rows, people, items = scaled(size, 1_000_000), scaled(size, 20_000), scaled(size, 500)
    i = rng.integers(people, size=rows, dtype=np.int32)
    j = rng.integers(items, size=rows, dtype=np.int32)
    logits = rng.lognormal(0, 0.3, items)[j] * (rng.normal(size=people)[i] - rng.normal(size=items)[j])

    def model(i: Any, j: Any, y: Any) -> None:
        difficulty = sample("mu", dist.Normal(0, 2)) + effects("difficulty", items)
        slope = jnp.exp(effects("slope", items))
        observe(dist.BernoulliLogits(slope[j] * (vector("ability", people)[i] - difficulty[j])), y)

    return Model(model, {"i": i, "j": j, "y": bernoulli(rng, logits)})


def conjoint(rng: Generator, size: float) -> Model:
    """A hierarchical multinomial logit with correlated tastes. x is [person, task, option, attribute]."""
    people, tasks, options, k = scaled(size, 3000), 12, 4, 12
    x = rng.normal(size=(people, tasks, options, k))
    true_taste = rng.normal(0, 0.5, k) + rng.normal(0, 0.5, (people, k))
    utility = np.einsum("ptok,pk->pto", x, true_taste) + rng.gumbel(size=(people, tasks, options))

    def model(x: Any, y: Any) -> None:
        scales = sample("sd", dist.HalfNormal(1).expand([k]).to_event(1))
        root = scales[:, None] * sample("L", dist.LKJCholesky(k, 2))
        taste = vector("mu", k) + sample("z", dist.Normal().expand([people, k]).to_event(2)) @ root.T
        observe(dist.CategoricalLogits(jnp.einsum("ptok,pk->pto", x, taste)).to_event(1), y)

    return Model(model, {"x": x, "y": np.argmax(utility, -1).astype(np.int32)})


def gp(rng: Generator, size: float) -> Model:
    """An exact Gaussian process in two dimensions."""
    points = scaled(size, 2000)
    x = rng.uniform(0, 10, (points, 2))

    def model(x: Any, y: Any) -> None:
        scale, length, noise = (sample(name, dist.LogNormal(0, 1)) for name in ("scale", "length", "noise"))
        squared_distances = ((x[:, None] - x) ** 2).sum(-1)
        covariance = scale**2 * jnp.exp(-0.5 * squared_distances / length**2) + noise**2 * jnp.eye(points)
        sample("y", dist.MultivariateNormal(jnp.zeros(points), covariance), obs=y)

    return Model(model, {"x": x, "y": np.sin(x[:, 0]) * np.cos(x[:, 1]) + rng.normal(0, 0.3, points)})


def volatility(rng: Generator, size: float) -> Model:
    """Stochastic volatility: the log scale of Student-t returns is a random walk."""
    days = scaled(size, 3000)
    true_log_scale = rng.normal(0, 0.05, days).cumsum()

    def model(y: Any) -> None:
        step = sample("step", dist.Exponential(20))
        freedom = 2 + sample("nu", dist.Exponential(0.1))
        log_scale = sample("h0", dist.Normal()) + jnp.cumsum(step * vector("z", days))
        observe(dist.StudentT(freedom, 0, jnp.exp(log_scale)), y)

    return Model(model, {"y": np.exp(true_log_scale) * rng.standard_t(10, days)})


def network(rng: Generator, size: float) -> Model:
    """A Bayesian neural network with two hidden layers."""
    rows, columns, width = scaled(size, 20_000), 20, 64
    x = rng.normal(size=(rows, columns))

    def model(x: Any, y: Any) -> None:
        hidden = x
        for layer, inputs in enumerate((columns, width)):
            weights = sample(f"w{layer}", dist.Normal(0, inputs**-0.5).expand([inputs, width]).to_event(2))
            hidden = jnp.tanh(hidden @ weights)
        observe(dist.Normal(hidden @ vector("out", width, width**-0.5), sample("noise", dist.HalfNormal(1))), y)

    return Model(model, {"x": x, "y": np.sin(x[:, 0]) + x[:, 1] * x[:, 2] / 2 + rng.normal(0, 0.3, rows)})


def hmm(rng: Generator, size: float) -> Model:
    """A hidden Markov model of many short series, with the forward algorithm as a scan. y is [time, person]."""
    people, steps, k = scaled(size, 2000), 100, 3
    state = rng.integers(k, size=people)
    observations = []
    for _ in range(steps):
        state = np.where(rng.random(people) < 0.9, state, rng.integers(k, size=people))
        observations.append(2.0 * state + rng.normal(size=people))

    def model(y: Any) -> None:
        transition = sample("move", dist.Dirichlet(jnp.ones((k, k)) + 5 * jnp.eye(k)).to_event(1))
        mean = sample("mean", dist.Normal(2.0 * jnp.arange(k), 0.5).to_event(1))
        sd = sample("sd", dist.HalfNormal(2))

        def forward(filtered: Any, row: Any) -> tuple[Any, Any]:
            joint = (filtered @ transition) * jnp.exp(dist.Normal(mean, sd).log_prob(row[:, None]))
            return joint / joint.sum(1, keepdims=True), jnp.log(joint.sum(1)).sum()

        numpyro.factor("y", jax.lax.scan(forward, jnp.full((people, k), 1 / k), y)[1].sum())

    return Model(model, {"y": np.array(observations)})


MODELS = {
    builder.__name__: builder
    for builder in (schools, sparse, logistic, wide, tennis, crossed, irt, conjoint, gp, volatility, network, hmm)
} | {builder.__name__: builder for builder in unit_models.BUILDERS}


def build(name: str, size: float = 1.0) -> Model:
    return MODELS[name](np.random.default_rng(DATA_SEED), size)


def export(name: str, size: float, file: Path) -> None:
    """Writes the model with its data as a program file. JAX stays on the CPU, so that it takes no GPU memory."""
    jax.config.update("jax_platforms", "cpu")
    numpyro.enable_x64()
    import drey_export  # not at the top: the peers build these models too, and their imports are timed

    model = build(name, size)
    drey_export.numpyro_model(model.function, (), model.data, str(file))


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m bench.gpu.models", description="Exports a model with its data.")
    parser.add_argument("name", choices=MODELS)
    parser.add_argument("file", type=Path, metavar="OUT.drey")
    parser.add_argument("--size", type=float, default=1.0, help="multiplies the numbers of rows and levels")
    arguments = parser.parse_args()
    export(arguments.name, arguments.size, arguments.file)


if __name__ == "__main__":
    main()
