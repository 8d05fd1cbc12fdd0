"""The tables of the suite tall."""

import math

from bench.runner import markdown, outcomes
from bench.runner.markdown import figure
from bench.runner.records import Record, Result, converged

PEERS = ("scipy", "gpboost")


def median(runs: list[Record]) -> Result:
    """Returns the median of each seed's last attempt, or nothing."""
    last = list({run.seed: run.result for run in runs}.values())
    return outcomes.middle(last, lambda result: result.get("seconds", math.inf)) if last else {}


def convergence(result: Result) -> str:
    if "ess" not in result:
        return result.get("problem", markdown.NOT_MEASURED)
    return f"{'yes' if converged(result) else 'no'}: ESS {result['ess']}, R-hat {result['r_hat']:.3f}"


def table(records: list[Record]) -> str:
    by_case = outcomes.by_case(records)
    rows, processes = [], []
    for name, runs in by_case.items():
        ours = median([run for run in runs if run.tool not in PEERS])
        others = [run for run in runs if run.tool in PEERS]
        if name.startswith("growth"):
            others = by_case.get(name.removesuffix("0"), [])
        against = "–" if not others else others[0].tool if others[0].tool in PEERS else others[0].case
        seconds, theirs = ours.get("seconds", math.nan), median(others).get("seconds", math.nan)
        usage = [figure(seconds), figure(ours.get("megabytes", math.nan))]
        rows.append([name, convergence(ours), *usage, against, figure(theirs), figure(seconds / theirs, "×")])
        processes += [[name, role, *map(figure, used)] for role, used in ours.get("processes", {}).items()]
    tables = [markdown.table(["case", "converged", "CPU s", "peak MB", "against", "its CPU s", "ratio"], rows)]
    if processes:
        tables.append(markdown.table(["case", "process", "CPU s", "peak MB"], processes))
    return "\n\n".join(tables)
