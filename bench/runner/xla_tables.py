"""The tables of the suites xla-step and xla."""

import math
from collections.abc import Iterable
from statistics import median

from bench.runner.markdown import figure, mean_ratio, table
from bench.runner.outcomes import by_case, configuration, grouped, middle
from bench.runner.records import Record, converged

DRAWS = 1000  # per chain: drey's default


def microseconds(runs: Iterable[Record], steps: str = "steps") -> float:
    return float(median([1e6 * run.result["sampling_seconds"] / run.result[steps] for run in runs] or [math.nan]))


def step(records: list[Record]) -> str:
    rows = []
    for case, runs in by_case(r for r in records if "problem" not in r.result).items():
        backends = grouped(runs, lambda run: run.settings.get("backend", "drey"))
        ours = figure(microseconds(backends.pop("drey", [])))
        for backend, theirs in (backends or {"–": []}).items():
            rows.append([case, ours, backend, *(figure(microseconds(theirs, s)) for s in ("steps", "lane_steps"))])
    return table(["model", "drey, µs", "NumPyro's backend", "its µs", "with waiting counted as steps"], rows)


def rate(run: Record) -> float:
    """Returns the ESS per CPU second of DRAWS draws. Of a shorter run, the ESS and the sampling time are scaled up."""
    scale = DRAWS / run.settings.get("draws", DRAWS)
    seconds = run.result["seconds"] + (scale - 1) * run.result.get("sampling_seconds", 0)
    return float(scale * run.result["ess"] / seconds)


def best(runs: list[Record], tool: str) -> Record | None:
    """Returns the median seed of a tool's best settings."""
    finished = [run for run in runs if run.tool == tool and "problem" not in run.result]
    return max((middle(seeds, rate) for seeds in grouped(finished, configuration).values()), key=rate, default=None)


def cells(run: Record | None) -> list[str]:
    if run is None:
        return ["–"] * 3
    r_hat = f"{run.result['r_hat']:.3f}" + ("" if converged(run.result) else " †")
    return [figure(run.result["seconds"]), r_hat, figure(rate(run))]


def default(records: list[Record]) -> str:
    rows, ratios = [], []
    for case, runs in by_case(records).items():
        ours, theirs = best(runs, "xla"), best(runs, "NumPyro")
        ratios.append(rate(ours) / rate(theirs) if ours and theirs else math.nan)
        rows.append([case, *cells(ours), *cells(theirs), figure(ratios[-1], "×")])
    header = ["model", "drey: CPU s", "R-hat", "ESS/s", "NumPyro: CPU s", "R-hat", "ESS/s", "ratio"]
    if len(rows) > 1:
        rows.append(["geometric mean", *[""] * 6, mean_ratio(ratios)])
    return table(header, rows)
