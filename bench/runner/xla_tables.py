"""The tables of the suites xla-step and xla."""

import math
from collections.abc import Iterable
from statistics import median

from bench.runner.markdown import figure, table
from bench.runner.outcomes import Match, by_case, grouped, outcome
from bench.runner.records import Record
from bench.runner.tables import time_and_ess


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


def match(runs: list[Record]) -> Match:
    return Match(*(outcome(run for run in runs if run.tool == tool) for tool in ("xla", "NumPyro")))


def default(records: list[Record]) -> str:
    rows = []
    for case, runs in by_case(records).items():
        found = match(runs)
        rows.append([case, *time_and_ess(found.ours), *time_and_ess(found.theirs), figure(found.speed_up, "×")])
    return table(["model", "drey, CPU s", "ESS", "NumPyro, CPU s", "ESS", "speed-up"], rows)


def against_numpyro(records: list[Record]) -> str:
    """Returns the table of the cases that NumPyro sampled too."""
    sampled = {run.case for run in records if run.tool == "NumPyro"}
    return default([run for run in records if run.case in sampled])
