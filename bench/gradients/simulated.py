"""Data for the Stan programs of this folder. Each program spends its time in one operation."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import numpy as np
from bench.structured.posteriors import write_stan_data
from bench.structured.simulate import StanData
from numpy.random import RandomState

HERE = Path(__file__).parent


def subjects(count: int, random: RandomState) -> StanData:
    times = np.array([0.25, 0.5, 1, 2, 3, 4, 6, 8, 12, 24])
    curve = 6 * (np.exp(-0.12 * times) - np.exp(-1.5 * times))
    return {"S": count, "T": len(times), "ts": times, "y": curve * random.lognormal(0, 0.1, (count, len(times)))}


def epidemic(groups: int, random: RandomState) -> StanData:
    days = np.arange(1, 101)
    counts = random.poisson(1 + 120 * np.exp(-((days - 50) ** 2) / 500), (groups, len(days))).T
    return {"A": groups, "T": len(days), "ts": days, "C": random.uniform(0.05, 1, (groups, groups)), "y": counts}


def neighbours(rows: int, random: RandomState) -> StanData:
    weights = sum(np.eye(rows, k=k) for k in (-2, -1, 1, 2)) / 4
    return {"N": rows, "W": weights, "y": random.normal(size=rows)}


def points(width: float, random: RandomState) -> StanData:
    x = np.sort(random.uniform(0, width, 500))
    return {"N": len(x), "x": x, "y": random.normal(np.sin(x), 0.3)}


def renewal(regions: int, days: int, random: RandomState) -> StanData:
    lags = np.arange(days)[::-1]
    counts = random.poisson(100, (regions, days))
    return {"M": regions, "T": days, "w": 0.2 * 0.8**lags, "f": 0.1 * 0.9**lags, "y": counts}


def adstock(channels: int, days: int, lags: int, random: RandomState) -> StanData:
    spending = random.uniform(1, 7, (channels, days))
    return {"C": channels, "T": days, "L": lags, "x": spending, "y": random.uniform(0, 10, days)}


class Simulated(NamedTuple):
    program: str
    data: Callable[[RandomState], StanData]
    peer: str


MODELS = {
    "matrix-exp": Simulated("matrix_exp", partial(subjects, 20), "stanli"),
    "ode-bdf": Simulated("seir", partial(epidemic, 9), "stanli"),
    "log-determinant": Simulated("determinant", partial(neighbours, 150), "LAPACK"),
    "renewal-14x100": Simulated("renewal", partial(renewal, 14, 100), "C"),
    "renewal-50x365": Simulated("renewal", partial(renewal, 50, 365), "C"),
    "adstock": Simulated("adstock", partial(adstock, 8, 1100, 90), "C"),
    "subjects": Simulated("subjects", partial(subjects, 400), "stanli"),
    "gp": Simulated("gp", partial(points, 10), "stanli"),
    "gp-wide": Simulated("gp", partial(points, 100), "stanli"),
}


def arguments(name: str) -> list[str]:
    model = MODELS[name]
    data = write_stan_data(f"gradients/{name}", model.data(RandomState(1)))
    return [str(HERE / f"{model.program}.stan"), "--data", str(data)]
