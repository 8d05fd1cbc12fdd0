"""The tables of the suites gradients, hard-gradients and hard."""

import math
from statistics import median

from bench.runner.markdown import figure, table
from bench.runner.outcomes import by_case, grouped, matches
from bench.runner.records import Record
from bench.runner.tables import MATCH_COLUMNS, match_row, ratio_row, time_and_ess

SUFFIX = "-gradient"  # of the names of the tools that time gradients
PUBLISHED = ("covid_", "pk_")  # the prefixes of the hard models that are not from posteriordb


def milliseconds(runs: list[Record], clock: str = "seconds") -> float:
    return float(median([1000 * run.result[clock] for run in runs if "problem" not in run.result] or [math.nan]))


def speed_up(runs: list[Record], peer: str) -> float:
    """Divides the time of the peer's gradient by that of drey's on one core."""
    ours = [run for run in runs if run.tool == "drey" + SUFFIX and run.settings["cores"] == 1]
    theirs = [run for run in runs if run.tool == peer + SUFFIX]
    return milliseconds(theirs) / milliseconds(ours)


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
    """Returns a table of the cases that a peer sampled too, and one of the others."""
    found = matches(records).items()
    compared = [match_row(case, match) for case, match in found if match.theirs]
    alone = [[case, *time_and_ess(match.ours)] for case, match in found if not match.theirs]
    parts = [table(MATCH_COLUMNS, compared)] if compared else []
    if alone:
        parts += ["No peer sampled these:", table(MATCH_COLUMNS[:3], alone)]
    return "\n\n".join(parts)


def hard_summary(records: list[Record]) -> str:
    """Returns the speed-ups over CmdStan's gradients, for posteriordb and for the published models."""
    ratios: dict[bool, list[float]] = {False: [], True: []}
    for case, runs in by_case(records).items():
        ratios[case.startswith(PUBLISHED)].append(speed_up(runs, "CmdStan"))
    rows = [ratio_row("posteriordb", ratios[False]), ratio_row("published, held out", ratios[True])]
    return table(["speed-up of a gradient", "models", "least", "median", "greatest"], rows)


def convergence_summary(records: list[Record]) -> str:
    """Returns a table of the cases that a peer sampled too, and a sentence about the others."""
    found = matches(records).items()
    compared = table(MATCH_COLUMNS, (match_row(case, match) for case, match in found if match.theirs))
    alone = [match.ours for _, match in found if match.ours and not match.theirs]
    seconds = [ours.seconds for ours in alone if ours.run]
    if not seconds:
        return compared
    times = f"{figure(min(seconds))} to {figure(max(seconds))} CPU s"
    return f"{compared}\n\nOf {len(alone)} more that no peer sampled, drey converged on {len(seconds)}, in {times}."
