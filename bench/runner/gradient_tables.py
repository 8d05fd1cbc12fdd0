"""The tables of the suites gradients, hard-gradients and hard."""

import math
from statistics import median

from bench.runner.markdown import figure, table
from bench.runner.outcomes import by_case, grouped, matches
from bench.runner.records import Record
from bench.runner.tables import MATCH_COLUMNS, match_row

SUFFIX = "-gradient"  # of the names of the tools that time gradients


def milliseconds(runs: list[Record], clock: str = "seconds") -> float:
    return float(median([1000 * run.result[clock] for run in runs if "problem" not in run.result] or [math.nan]))


def row(case: str, ours: float, against: str, theirs: float) -> list[str]:
    return [case, figure(ours), against, figure(theirs), figure(ours / theirs)]


def gradients(records: list[Record]) -> str:
    rows = []
    for case, runs in by_case(records).items():
        by_tool = grouped(runs, lambda run: run.tool.removesuffix(SUFFIX))
        by_cores = grouped(by_tool.pop("drey", []), lambda run: run.settings["cores"])
        single = by_cores.pop(1, [])
        for peer, theirs in (by_tool or {"–": []}).items():
            rows.append(row(case, milliseconds(single), peer, milliseconds(theirs)))
        for cores, ours in by_cores.items():
            many, one = milliseconds(ours, "wall_seconds"), milliseconds(single, "wall_seconds")
            rows.append(row(f"{case}, wall time on {cores} cores", many, "one core", one))
    return table(["model", "drey, ms", "against", "its ms", "ratio of times"], rows)


def convergence(records: list[Record]) -> str:
    return table(MATCH_COLUMNS, (match_row(case, match) for case, match in matches(records).items()))
