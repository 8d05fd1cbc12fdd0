"""Formulas on simulated tables. Unlike program files, they can be streamed, and run in any precision."""

from pathlib import Path
from typing import NamedTuple

import numpy as np
import pandas as pd
from bench.gpu.session import Task

DATA_SEED = 1
ROW_GROUP = 100_000


class Formula(NamedTuple):
    """A logistic regression of y on the numbers x and w, and on the crossed factors a and b."""

    text: str
    rows: int
    levels: int = 1  # of each factor
    slope_sd: float = 0  # of x's slope among the levels of a

    def write_table(self, file: Path) -> None:
        rng = np.random.default_rng(DATA_SEED)
        x, w = rng.normal(size=(2, self.rows))
        a, b = rng.integers(self.levels, size=(2, self.rows))
        u, v = rng.normal(0, 0.5, (2, self.levels))
        slope = rng.normal(0.5, self.slope_sd, self.levels)
        logits = -0.5 + slope[a] * x - 0.3 * w + u[a] + v[b]
        y = (rng.logistic(size=self.rows) < logits).astype(np.int32)
        pd.DataFrame({"y": y, "x": x, "w": w, "a": a, "b": b}).to_parquet(file, row_group_size=ROW_GROUP)

    def arguments(self, task: Task) -> list[object]:
        """Returns the arguments of drey run that name the model and its data."""
        table = task.session.shared_file(f"table-{self.rows}-{self.levels}-{self.slope_sd}.parquet", self.write_table)
        return [self.text, "--family=bernoulli", "--data", table]


def regression(rows: int) -> Formula:
    return Formula("y ~ x + w", rows)


def crossed(rows: int, levels: int) -> Formula:
    return Formula("y ~ x + w + (1 | a) + (1 | b)", rows, levels)


def random_slopes(rows: int, levels: int) -> Formula:
    return Formula("y ~ x + w + (1 + x | a) + (1 | b)", rows, levels, slope_sd=0.4)
