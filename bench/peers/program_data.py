"""The data of the programs in stan/."""

import json
from collections.abc import Callable

import numpy as np
from bench.peers import recipe
from bench.structured.simulate import Array, StanData


def noise(rows: int, columns: int) -> Array:
    """Standard normal numbers."""
    return np.asarray(recipe.normal(np.arange(rows * columns))).reshape(rows, columns)


def learning(subjects: int = 30, trials: int = 100) -> dict[str, Array]:
    """Choices between two options, of which the second pays more."""
    uniform = np.asarray(recipe.uniform(np.arange(subjects * trials) + 2**32)).reshape(subjects, trials)
    reward = noise(subjects, trials)
    choice: Array = np.zeros((subjects, trials), dtype=np.int64)
    q, each, rate = np.zeros((subjects, 2)), np.arange(subjects), np.linspace(0.15, 0.5, subjects)
    for t in range(trials):
        choice[:, t] = uniform[:, t] < 1 / (1 + np.exp(1.5 * (q[:, 0] - q[:, 1])))
        reward[:, t] += 0.5 * choice[:, t]
        q[each, choice[:, t]] += rate * (reward[:, t] - q[each, choice[:, t]])
    return {"T": np.asarray(trials), "trials": trials - each % 7, "y": choice + 1, "reward": reward}


def renewal(regions: int = 6, days: int = 60, delays: int = 14) -> dict[str, Array]:
    """Daily cases, with about a Poisson distribution's noise."""
    lag = np.arange(delays, 0, -1)
    interval = lag * np.exp(-lag / 2)
    interval /= interval.sum()
    infections = np.full((regions, days), 40.0)
    for t in range(1, days):
        past = infections[:, max(0, t - delays) : t]
        infections[:, t] = np.exp(np.linspace(0.4, 0.7, regions) - 0.01 * (t + 1)) * (past @ interval[-past.shape[1] :])
    cases = np.maximum(0, np.round(infections + np.sqrt(infections) * noise(regions, days)))
    return {"T": np.asarray(days), "D": np.asarray(delays), "interval": interval, "y": cases}


def dosing(subjects: int = 10, doses: int = 6) -> dict[str, Array]:
    """Log concentrations, by Euler's method."""
    gut, blood, capacity = np.zeros(subjects), np.zeros(subjects), np.exp(np.linspace(-0.3, 0.3, subjects))
    y, step = 0.1 * noise(subjects, doses), 0.002
    for k in range(doses):
        gut += 1
        for _ in range(1000):
            gut, blood = gut - step * gut, blood + step * (gut - capacity * blood / (2 + blood))
        y[:, k] += np.log(blood)
    return {"T": np.asarray(doses), "doses": doses - np.arange(subjects) % 3, "y": y}


def purchases(customers: int = 300) -> dict[str, Array]:
    """Choices of a brand, by customers whose numbers of purchases follow Zipf's law."""
    counts: Array = 1 + customers // np.arange(1, customers + 1)
    uniform = iter(np.asarray(recipe.uniform(np.arange(counts.sum()) + 2**32)))
    y = []
    for count, taste in zip(counts, noise(1, customers)[0], strict=True):
        loyalty = 0.0
        for _ in range(count):
            y.append(int(next(uniform) < 1 / (1 + np.exp(1 - taste - 2 * loyalty))))
            loyalty = 0.6 * loyalty + 0.4 * y[-1]
    return {"S": np.asarray(customers), "counts": counts, "y": np.asarray(y)}


def garch(rows: int = 1000) -> dict[str, Array]:
    """A series whose variance follows its last square."""
    y, variance = noise(1, rows)[0], 1.0
    for t in range(1, rows):
        variance = 0.2 + 0.3 * y[t - 1] ** 2 + 0.5 * variance
        y[t] *= np.sqrt(variance)
    return {"y": y}


def states(rows: int, change: float) -> dict[str, Array]:
    """Normal numbers around -2 and 2, which change sides with a probability."""
    side: Array = np.cumsum(recipe.uniform(np.arange(rows) + 10 * rows) < change) % 2
    return {"y": noise(1, rows)[0] + 4 * side - 2}


def committed(name: str) -> dict[str, Array]:
    columns = json.loads((recipe.DATA / f"{name}.json").read_text())
    return {key: np.asarray(x) for key, x in columns.items() if key in ("x", "y", "sigma", "floor", "county", "J")}


DATA: dict[str, Callable[[], dict[str, Array]]] = {
    "dosing": dosing,
    "eight-schools": lambda: committed("eight_schools"),
    "garch": garch,
    "gp": lambda: committed("gp"),
    "hidden-states": lambda: states(500, 0.1),
    "learning": learning,
    "logistic-groups": recipe.logistic_groups,
    "logistic-regression": lambda: dict(zip("Xy", recipe.logistic_regression()[:2], strict=True)),
    "mixture": lambda: states(1000, 0.5),
    "negative-binomial": recipe.negative_binomial,
    "poisson-kinds": recipe.poisson_kinds,
    "purchases": purchases,
    "radon": lambda: committed("radon"),
    "renewal": renewal,
}


def stan_data(program: str) -> StanData:
    """Returns the data as the program declares them: with their sizes, and with groups that count from 1."""
    data = DATA[program]()
    if "floor" in data:
        data["X"] = data.pop("floor")[:, None]
    for name in data.keys() & {"county", "group"}:
        data[name] = data[name] + 1
    if np.all(data["y"] == np.round(data["y"])):
        data["y"] = data["y"].astype(np.int64)
    return data | {"N": len(data["y"])} | ({"K": data["X"].shape[1]} if "X" in data else {})
