"""The posteriors on which the lockstep warmup was tuned, and the simulated one that is held out."""

import json
import urllib.request
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TypeAlias

import numpy as np
from bench.runner import cases
from bench.runner.records import BenchError
from bench.structured import simulate
from bench.structured.posteriors import BENCH, OUT, crossed, write_stan_data
from bench.structured.simulate import Array, StanData
from numpy.random import RandomState

# Hofmann (1994), Statlog (German Credit Data), doi:10.24432/C5NC77
GERMAN_CREDIT = "https://archive.ics.uci.edu/ml/machine-learning-databases/statlog/german/german.data-numeric"
DATA_SEED = 1

Arguments: TypeAlias = Callable[[], list[str]]  # writes the data, and returns the model's arguments of drey run


def downloaded(url: str) -> Path:
    path = OUT / "downloads" / url.rpartition("/")[2]
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        try:
            partial_file, _ = urllib.request.urlretrieve(url, path.with_suffix(".partial"))
        except OSError as error:
            raise BenchError(f"cannot download {url} ({error}); save a copy as {path}") from None
        Path(partial_file).replace(path)
    return path


def arrays(text: bytes) -> dict[str, Array]:
    return {key: np.array(value) for key, value in json.loads(text).items() if not key.startswith("_")}


def published(name: str) -> dict[str, Array]:
    return arrays(cases.posteriordb_data(name).read_bytes())


def committed(path: str) -> dict[str, Array]:
    return arrays((BENCH.parent / path).read_bytes())


def credit() -> StanData:
    table = np.loadtxt(downloaded(GERMAN_CREDIT))
    x, good = table[:, :-1], table[:, -1] == 1
    x = np.c_[(x - x.mean(0)) / x.std(0), np.ones(len(x))]
    return {"N": len(x), "K": x.shape[1], "X": x, "y": good.astype(int)}


def diamonds() -> StanData:
    data = published("diamonds")
    x = data["X"][:, 1:] - data["X"][:, 1:].mean(0)
    return {"N": len(x), "K": x.shape[1], "R": np.linalg.qr(np.c_[np.ones(len(x)), x, data["Y"]], mode="r")}


def lotka() -> StanData:
    pelts = committed("examples/predator-prey/pelts.json")["pelts"]
    return {"N": len(pelts) - 1, "logy": np.log(pelts)}


def radon() -> StanData:
    """Sufficient statistics by county and floor."""
    data = published("radon_mn")
    y, county, counties = data["log_radon"], data["county_idx"] - 1, int(data["J"])
    cell = (county, (data["floor_measure"] > 0).astype(int))
    n, total, uranium = np.zeros((counties, 2)), np.zeros((counties, 2)), np.zeros(counties)
    np.add.at(n, cell, 1)
    np.add.at(total, cell, y)
    uranium[county] = data["log_uppm"]
    mean = total / np.maximum(n, 1)
    within = float(np.sum((y - mean[cell]) ** 2))
    return {"J": counties, "N": len(y), "n": n, "mean_y": mean, "uranium": uranium, "within": within}


def counts(groups: int = 300) -> StanData:
    rng = np.random.default_rng(DATA_SEED)
    x, offset = rng.normal(size=groups), rng.normal(1, 0.7, groups)
    y = rng.poisson(np.exp(offset + 0.3 + 0.4 * x + 0.5 * rng.normal(size=groups)))
    return {"J": groups, "x": x, "offset_": offset, "y": y}


def elimination(subjects: int = 16, hours: int = 8) -> StanData:
    """Hourly log concentrations, by Euler's method."""
    rng, steps = RandomState(DATA_SEED), 1000
    concentration, capacity = rng.lognormal(1, 0.3, subjects), 1 / (1 + rng.lognormal(0, 0.5, subjects))
    y = rng.normal(0, 0.2, (hours, subjects))
    for t in range(hours):
        for _ in range(steps):
            concentration -= capacity * concentration / (1 + concentration) / steps
        y[t] += np.log(concentration)
    return {"N": subjects, "T": hours, "y": y}


def turnover(subjects: int = 24, hours: int = 12) -> StanData:
    """Hourly log responses, by Euler's method. This posterior is held out."""
    rng, steps = RandomState(DATA_SEED), 1000
    rate, potency = 1 / (1 + rng.lognormal(0, 0.5, subjects)), rng.lognormal(1.5, 0.5, subjects)
    response, y = np.ones(subjects), rng.normal(0, 0.1, (hours, subjects))
    for t in range(hours):
        for step in range(steps):
            response += rate * (1 / (1 + potency * np.exp(-0.4 * (t + step / steps))) - response) / steps
        y[t] += np.log(response)
    return {"N": subjects, "T": hours, "y": y}


def faithful() -> StanData:
    y = committed("examples/mixture/faithful.json")["y"]
    return {"N": len(y), "y": y}


def hidden_states(days: int = 300) -> StanData:
    rng = RandomState(DATA_SEED)
    state: Array = np.cumsum(rng.random_sample(days) < 0.1) % 2
    return {"N": days, "y": rng.normal(3 * state - 1.5)}


def stan(program: str, data: Callable[[], StanData]) -> Arguments:
    """The program's path is relative to bench/, without its extension."""
    name = f"scaling/{Path(program).name}"
    return lambda: [str(BENCH / f"{program}.stan"), "--data", str(write_stan_data(name, data()))]


def structured(program: str, simulation: Callable[..., StanData], **sizes: int) -> Arguments:
    """The non-centred form of a program of the benchmark of structured posteriors."""
    return stan(f"structured/stan/{program}", lambda: simulation(RandomState(DATA_SEED), **sizes) | {"centred": 0})


def posteriordb(data: str, model: str) -> Arguments:
    return partial(cases.posteriordb_arguments, data, model)


TURNOVER = stan("scaling/stan/turnover", turnover)
TUNED: dict[str, Arguments] = {
    "schools": stan("scaling/stan/schools", lambda: committed("bench/data/eight_schools.json") | {"J": 8}),
    "credit": stan("scaling/stan/credit", credit),
    "diamonds": stan("scaling/stan/diamonds", diamonds),
    "lotka": stan("scaling/stan/lotka", lotka),
    "radon": stan("scaling/stan/radon", radon),
    "counts": stan("scaling/stan/counts", counts),
    "gp11": stan("scaling/stan/gp11", partial(published, "gp_pois_regr")),
    "elimination": stan("scaling/stan/elimination", elimination),
    "mixture": stan("peers/stan/mixture", faithful),
    "hidden-states": stan("peers/stan/hidden-states", hidden_states),
    "garch": posteriordb("garch", "garch11"),
    "nes": posteriordb("nes2000", "nes"),
    "wells": posteriordb("wells_data", "wells_interaction_model"),
    "rats": posteriordb("rats_data", "rats_model"),
    "bym2": structured("bym2", simulate.disease_map, side=12),
    "crossed": crossed("crossed-10000", 10_000, 1_000, 200, "gaussian").drey_arguments,
    "volatility": structured("volatility", simulate.volatility, days=1_000),
}
