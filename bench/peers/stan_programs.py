"""Runs the programs of stan/ with drey and with CmdStan, and prints a table in Markdown. Its arguments are drey's path, and the programs unless all are meant."""

import argparse
import contextlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import numpy as np

import cmdstan_bench
import datasets
import loop_data
import measure
import recipe
from cmdstan_bench import WORK, Array
from manual import figure, print_table

PROGRAMS = Path(__file__).resolve().parent / "stan"
CHAINS = 4
SEEDS = {"negative-binomial": 0}  # of CmdStan, unless 1: with that one of its chains takes many minutes


class Result(NamedTuple):
    """What one sampler did."""

    seconds: float  # from the call to the summary, without a compiler of C++
    step: float  # µs of a core, in sampling
    ess: float  # the least of bulk and tail


def garch(rows: int = 1000) -> Array:
    """A series whose variance follows its last square."""
    y, variance = recipe.normal(np.arange(rows)), 1.0
    for t in range(1, rows):
        variance = 0.2 + 0.3 * y[t - 1] ** 2 + 0.5 * variance
        y[t] *= np.sqrt(variance)
    return np.asarray(y)


def states(rows: int, change: float) -> Array:
    """Normal numbers around -2 and 2, which change sides with a probability."""
    side = np.cumsum(recipe.uniform(np.arange(rows) + 10 * rows) < change) % 2
    return np.asarray(recipe.normal(np.arange(rows)) + 4 * side - 2)


def data_of(name: str) -> dict[str, Array]:
    if name in loop_data.SIMULATIONS:
        return loop_data.SIMULATIONS[name]()
    series = {"garch": garch(), "mixture": states(1000, 0.5), "hidden-states": states(500, 0.1)}
    return {"y": series[name]} if name in series else datasets.load(name)


def with_cmdstan(program: Path, data: Path, metric: str, limit: float) -> Result:
    settings = argparse.Namespace(chains=CHAINS, warmup=1000, draws=1000, seed=SEEDS.get(program.name, 1), metric=metric)
    files, seconds = cmdstan_bench.sample(program, data, settings, limit)
    drawn = cmdstan_bench.columns(files)
    sampling = sum(float(x) for file in files for x in re.findall(r"([\d.]+) seconds \(Sampling\)", file.read_text()))
    found = measure.posterior({name: value for name, value in drawn.items() if not name.endswith("__")})
    return Result(seconds, 1e6 * sampling / drawn["n_leapfrog__"].sum(), min(found["min_ess_bulk"], found["min_ess_tail"]))


def with_faster_metric(program: Path, data: Path) -> Result:
    """CmdStan with a dense or a diagonal mass matrix. One can take hours, so each is stopped once it can't win."""
    results: list[Result] = []
    limit = 100.0
    while not results:
        for metric in ("dense", "diag"):
            with contextlib.suppress(subprocess.TimeoutExpired):
                results.append(with_cmdstan(program, data, metric, results[0].seconds if results else limit))
        limit *= 4
    return min(results, key=lambda result: result.seconds)


def with_drey(drey: str, name: str, data: Path) -> Result:
    command = [drey, "run", str(PROGRAMS / f"{name}.stan"), "--data", str(data), "--seed", "1", "--json", "--quiet", "--out", str(WORK / "run"), "--overwrite"]
    seconds, printed = measure.seconds_of(lambda: subprocess.check_output(command))
    run = json.loads(printed)
    cores = min(CHAINS, len(os.sched_getaffinity(0)))
    ess = min(min(p["ess_bulk"], p["ess_tail"]) for p in run["parameters"].values())
    return Result(seconds, 1e6 * cores * run["seconds"]["sampling"] / run["leapfrogs"], ess)


def main() -> None:
    drey, *names = sys.argv[1:]
    rows = []
    print("| program | to the summary, s | CmdStan | sooner by | CmdStan, compiled already | a step, µs | CmdStan | ESS a second | CmdStan, compiled already |")
    print("|---" * 9 + "|")
    for name in names or sorted(path.stem for path in PROGRAMS.glob("*.stan")):
        (WORK / f"{name}.seconds").unlink(missing_ok=True)
        program, compiling = cmdstan_bench.compiled(name)
        data = WORK / "data.json"
        data.write_text(json.dumps(cmdstan_bench.stan_data(data_of(name))))
        theirs = with_faster_metric(program, data)
        ours = with_drey(drey, name, data)
        whole = compiling + theirs.seconds
        row = (ours.seconds, whole, whole / ours.seconds, theirs.seconds, ours.step, theirs.step, ours.ess / ours.seconds, theirs.ess / theirs.seconds)
        print(f"| {name} | {' | '.join(map(figure, row))} |", flush=True)
        rows.append((name, figure(row[0]), figure(row[1]), f"{figure(row[2])}×", figure(row[3])))
    if not names:
        print_table("stan-programs", ("program", "drey, s", "CmdStan, s", "speed-up", "CmdStan, precompiled, s"), rows)


if __name__ == "__main__":
    main()
