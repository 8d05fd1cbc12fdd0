"""Simulates the eight hierarchical models of the critical-path benchmark. Each returns the arguments of drey run."""

import csv
import itertools
import json
import math
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from random import Random

PROGRAMS = Path(__file__).resolve().parents[1] / "structured" / "stan"
SEED = 7


def logistic(x: float) -> float:
    return 1 / (1 + math.exp(-x))


def bernoulli(r: Random, logit: float) -> int:
    return int(r.random() < logistic(logit))


def poisson(r: Random, log_rate: float) -> int:
    count, product = 0, r.random()
    while product > math.exp(-math.exp(log_rate)):
        count, product = count + 1, product * r.random()
    return count


def formula(folder: Path, text: str, family: str, header: str, rows: Iterable[Sequence[object]]) -> list[str]:
    path = folder / "data.csv"
    with path.open("w", newline="") as file:
        writer = csv.writer(file, lineterminator="\n")
        writer.writerow(header.split())
        writer.writerows([f"{v:.5g}" if isinstance(v, float) else v for v in row] for row in rows)
    return [text, "--family", family, "--data", str(path)]


def stan(folder: Path, program: str, **data: object) -> list[str]:
    path = folder / "data.json"
    path.write_text(json.dumps(data))
    return [str(PROGRAMS / f"{program}.stan"), "--data", str(path)]


def slopes(r: Random, folder: Path) -> list[str]:
    subjects = [[r.gauss(0, sd) for sd in (0.8, 0.4, 0.2)] for _ in range(60)]
    items = [[r.gauss(0, sd) for sd in (0.5, 0.1, 0.3)] for _ in range(40)]
    cells = [(i, j, r.gauss(0, 1), r.gauss(0, 1)) for i, j in itertools.product(range(60), range(40))]
    rows = []
    for i, j, x, w in cells:
        a, b, c = map(sum, zip((0.3, 0.5, -0.2), subjects[i], items[j], strict=True))
        rows.append((bernoulli(r, a + b * x + c * w), x, w, f"s{i}", f"i{j}"))
    text = "y ~ x + w + (1 + x + w | subject) + (1 + x + w | item)"
    return formula(folder, text, "bernoulli", "y x w subject item", rows)


def smooths(r: Random, folder: Path) -> list[str]:
    sites = [r.gauss(0, 0.4) for _ in range(60)]
    cells = [(r.random(), r.random(), r.random(), r.random(), r.randrange(60)) for _ in range(1500)]
    rows = [
        (poisson(r, 0.8 + 0.7 * math.sin(7 * a) + 2 * (b - 0.5) ** 2 + 0.3 * c + sites[j]), a, b, c, d, f"s{j}")
        for a, b, c, d, j in cells
    ]
    return formula(folder, "y ~ s(a) + s(b) + s(c) + s(d) + (1 | site)", "poisson", "y a b c d site", rows)


def crossed(r: Random, folder: Path) -> list[str]:
    users = [r.gauss(0, 0.9) for _ in range(500)]
    items = [r.gauss(0, 0.6) for _ in range(100)]
    cells = [(r.gauss(0, 1), r.randrange(500), r.randrange(100)) for _ in range(6000)]
    rows = [(bernoulli(r, 0.4 * x + users[i] + items[j]), x, f"u{i}", f"i{j}") for x, i, j in cells]
    return formula(folder, "y ~ x + (1 | user) + (1 | item)", "bernoulli", "y x user item", rows)


def occupancy(r: Random, folder: Path) -> list[str]:
    x = [r.gauss(0, 1) for _ in range(60)]
    species = [(r.gauss(-0.5, 1.2), r.gauss(0.4, 0.7), r.gauss(-0.8, 0.9)) for _ in range(30)]
    y = [[sum(bernoulli(r, seen) for _ in range(4)) * bernoulli(r, a + b * v) for v in x] for a, b, seen in species]
    return stan(folder, "occupancy", S=len(species), J=len(x), K=4, x=x, y=y)


def learning(r: Random, folder: Path) -> list[str]:
    choices: list[list[int]] = [[] for _ in range(30)]
    rewards: list[list[int]] = [[] for _ in range(30)]
    for choice, reward in zip(choices, rewards, strict=True):
        rate = logistic(r.gauss(-0.8, 0.8))
        sensitivity = math.exp(r.gauss(1, 0.4))
        values = [0.0, 0.0]
        for trial in range(50):
            arm = bernoulli(r, sensitivity * (values[1] - values[0]))
            choice.append(arm + 1)
            reward.append(1 if r.random() < (0.75 if arm == trial // 25 else 0.25) else -1)
            values[arm] += rate * (reward[-1] - values[arm])
    return stan(folder, "learning", N=30, T=50, choice=choices, reward=rewards)


def pk(r: Random, folder: Path, subjects: int = 60) -> list[str]:
    rows = []
    for subject in range(1, subjects + 1):
        ka, clearance, volume = (math.exp(r.gauss(mean, sd)) for mean, sd in ((0.4, 0.5), (1, 0.3), (3.5, 0.2)))
        ke = clearance / volume
        for t in (0.25, 0.5, 1, 2, 4, 7, 12, 24):
            concentration = 320 * ka / (volume * (ka - ke)) * (math.exp(-ke * t) - math.exp(-ka * t))
            rows.append((subject, t, concentration * math.exp(r.gauss(0, 0.15))))
    ids, times, y = zip(*rows, strict=True)
    return stan(folder, "pk", N=subjects, M=len(rows), id=ids, t=times, y=y)


def bym2(r: Random, folder: Path) -> list[str]:
    side, n = 20, 400
    edges = [(i, i + d) for i in range(1, n + 1) for d in (1, side) if i + d <= n and (d == side or i % side)]
    x = [r.gauss(0, 1) for _ in range(n)]
    field = [0.5 * math.sin(i % side / 3) * math.cos(i // side / 4) for i in range(n)]
    y = [poisson(r, 2 + 0.2 * x[i] + field[i] + r.gauss(0, 0.25)) for i in range(n)]
    node1, node2 = zip(*edges, strict=True)
    graph = {"N": n, "E": len(edges), "node1": node1, "node2": node2}
    return stan(folder, "bym2", **graph, centred=0, scaling=0.7, x=x, log_expected=[2] * n, y=y)


def volatility(r: Random, folder: Path) -> list[str]:
    h, y = 0.0, []
    for _ in range(600):
        h = 0.95 * h + r.gauss(0, 0.25)
        y.append(r.gauss(0, math.exp((h - 1) / 2)))
    return stan(folder, "volatility", T=len(y), centred=1, y=y)


LARGE = "pk-x10"  # 1,810 parameters
MODELS: dict[str, Callable[[Random, Path], list[str]]] = {
    **{model.__name__: model for model in (slopes, smooths, crossed, occupancy, learning, pk, bym2, volatility)},
    LARGE: partial(pk, subjects=600),
}
