"""Simulates logistic regressions with many rows, and writes them as Parquet, Hive-partitioned by month.

Usage: python -m bench.tall.simulate MODEL ROWS DIRECTORY [--levels N]

A model's parameters don't depend on the number of rows. Memory is that of one file.
"""

import argparse
import math
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
from numpy.typing import NDArray

MONTHS = 12
FILE_ROWS = 1_000_000  # at most
ROW_GROUP = 131_072
EVENTLESS_ROWS = 10  # in each month
EFFECT_SD = 0.5


class Rows:
    """The columns of one file and their log odds, built term by term."""

    def __init__(self, count: int, month: int, part: int) -> None:
        self.count, self.month, self.part = count, month, part
        self.parameters = np.random.default_rng(0)  # the same in every file
        self.noise = np.random.default_rng([1, month, part])
        self.columns: dict[str, pa.Array] = {}
        self.logits: NDArray[np.float64] = np.zeros(count)

    def slope(self, name: str, coefficient: float) -> None:
        values = self.noise.normal(size=self.count)
        self.columns[name] = pa.array(values)
        self.logits += coefficient * values

    def factor(self, name: str, levels: int, sd: float, eventless: int = 0) -> None:
        """Adds a factor with normal effects. The first `eventless` rows get one more level, which has no events."""
        effects = np.array([*self.parameters.normal(0, sd, levels), -np.inf])
        labels = [f"{name[0]}{level:0{len(str(levels))}}" for level in range(levels)] + ["small"]
        codes = self.noise.integers(levels, size=self.count)
        codes[:eventless] = levels
        self.columns[name] = pa.array(labels).take(codes)
        self.logits += effects[codes]

    def table(self) -> pa.Table:
        events = self.noise.logistic(size=self.count) < self.logits
        return pa.table({"y": events.astype(np.int32), **self.columns})


def fixed(rows: Rows, levels: int) -> None:
    """About 1 % events. With 14 regions there are 31 coefficients."""
    rows.logits += -4.75 + rows.parameters.normal(0, 0.2, MONTHS)[rows.month]
    rows.slope("x1", 0.5)
    rows.slope("x2", -0.3)
    rows.factor("region", levels, 0.3)
    rows.factor("device", 5, 0.3)


def crossed(rows: Rows, levels: int) -> None:
    rows.logits -= 1
    rows.slope("x", 0.5)
    rows.factor("shop", levels, EFFECT_SD)
    rows.factor("product", math.ceil(0.4 * levels), EFFECT_SD)


def mixed(rows: Rows, levels: int) -> None:
    age = rows.noise.uniform(18, 80, rows.count)
    rows.columns["age"] = pa.array(age)
    rows.logits += -3 + 0.5 * np.sin((age - 18) / 10)
    rows.factor("channel", 3, 0.3, EVENTLESS_ROWS if rows.part == 0 else 0)
    rows.factor("shop", levels, EFFECT_SD)
    rows.factor("product", levels, EFFECT_SD)


class Model(NamedTuple):
    formula: str
    levels: int  # of the largest factor, by default
    add_terms: Callable[[Rows, int], None]


MODELS = {
    "fixed": Model("y ~ x1 + x2 + month + region + device", 14, fixed),
    "crossed": Model("y ~ x + (1 | shop) + (1 | product)", 5_000, crossed),
    "mixed": Model("y ~ s(age) + channel + (1 | shop) + (1 | product)", 10_000, mixed),
}


def write(model: Model, count: int, directory: Path) -> None:
    for month in range(MONTHS):
        in_month = (count + month) // MONTHS
        for part, start in enumerate(range(0, in_month, FILE_ROWS)):
            rows = Rows(min(FILE_ROWS, in_month - start), month, part)
            model.add_terms(rows, model.levels)
            path = directory / f"month=m{month + 1:02}" / f"part-{part:03}.parquet"
            path.parent.mkdir(parents=True, exist_ok=True)
            pq.write_table(rows.table(), path, row_group_size=ROW_GROUP)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("model", choices=MODELS)
    parser.add_argument("rows", type=int)
    parser.add_argument("directory", type=Path)
    parser.add_argument("--levels", type=int, help="of the largest factor")
    args = parser.parse_args()
    chosen = MODELS[args.model]
    write(chosen._replace(levels=args.levels or chosen.levels), args.rows, args.directory)
