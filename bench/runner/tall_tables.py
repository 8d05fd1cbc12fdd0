"""The tables of the suites tall and tall-growth."""

import math
from collections.abc import Iterator

from bench.runner import markdown, outcomes
from bench.runner.markdown import figure
from bench.runner.records import Record, Result, converged

PEERS = ("scipy", "gpboost", "bam", "sample")
OURS, EARLIER, ON_CLUSTER = "extended", "earlier-extended", "bucket-extended"
TIME_COLUMNS = ("case", "chains", "seeds", "CPU s", "peak MB", "against", "its CPU s", "ratio")


def median(runs: list[Record]) -> Result:
    """Returns the median of each seed's last attempt, or nothing."""
    last = list({run.seed: run.result for run in runs}.values())
    return outcomes.middle(last, lambda result: result.get("seconds", math.inf)) if last else {}


def convergence(result: Result) -> str:
    if "ess" not in result:
        return result.get("problem", markdown.NOT_MEASURED)
    return f"{'yes' if converged(result) else 'no'}: ESS {result['ess']}, R-hat {result['r_hat']:.3f}"


def growth(records: list[Record], by_process: bool = True) -> str:
    """Returns a table of the cases and, if by_process is set, one of the processes of those on a cluster."""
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
    if by_process and processes:
        tables.append(markdown.table(["case", "process", "CPU s", "peak MB"], processes))
    return "\n\n".join(tables)


def cost(result: Result) -> float:
    """Orders runs by their time. One that has not converged comes last."""
    unconverged = "problem" in result or ("ess" in result and not converged(result))
    return math.inf if unconverged else result.get("seconds", 0)  # `pass` has only the time of a gradient


def typical(runs: list[Record], tool: str) -> Result:
    """Returns the result of a tool's median seed, or nothing."""
    results = [run.result for run in runs if run.tool == tool]
    return outcomes.middle(results, cost) if results else {}


def seconds(result: Result) -> str:
    if "seconds" not in result:
        return result.get("problem", markdown.NOT_MEASURED)
    return figure(result["seconds"]) if cost(result) < math.inf else f"> {figure(result['seconds'])}, unconverged"


def ratio(ours: Result, theirs: Result) -> str:
    """Returns a bound if only drey converged."""
    if not ours or cost(ours) == math.inf or "seconds" not in theirs:
        return "–"
    return "< " * (cost(theirs) == math.inf) + figure(ours["seconds"] / theirs["seconds"], "×")


def route(run: Record) -> str:
    """Returns what follows the case's name in a table."""
    if run.tool == ON_CLUSTER:
        return ", three workers"
    return ", streamed" if run.settings.get("stream-rows") == "yes" else ""


def comparisons(name: str, runs: list[Record]) -> Iterator[tuple[list[str], list[str]]]:
    """Yields the row of each setting of a case in the table of times, and in that of gradients."""
    own = [run for run in runs if run.tool in (OURS, EARLIER, ON_CLUSTER)]
    groups = outcomes.grouped(own, lambda run: (route(run), run.settings["chains"]))
    peer = next((run.tool for run in runs if run.tool in PEERS), EARLIER)
    for (suffix, chains), group in sorted(groups.items()) or [(("", "–"), [])]:
        tool = ON_CLUSTER if any(run.tool == ON_CLUSTER for run in group) else OURS
        ours, theirs = typical(group, tool), typical(group if peer == EARLIER else runs, peer)
        label = [name + suffix, str(chains)]
        seeds = str(sum(run.tool == tool for run in group))
        usage = [seconds(ours), figure(ours.get("megabytes", math.nan))]
        against = ["earlier drey" if peer == EARLIER else peer, seconds(theirs), ratio(ours, theirs)]
        start = [figure(ours.get(key, math.nan)) for key in ("before_seconds", "start_gradients")]
        gradient = ours.get("gradient_ns", math.nan)
        bound = typical(runs, "pass").get("gradient_ns", math.nan)
        yield [*label, seeds, *usage, *against], [*label, *start, figure(gradient), figure(gradient / bound, "×")]


def table(records: list[Record]) -> str:
    rows = [pair for name, runs in outcomes.by_case(records).items() for pair in comparisons(name, runs)]
    gradients = ["case", "chains", "CPU s before a draw", "gradients before a draw", "ns per row", "over `pass`"]
    measured = [row for _, row in rows if set(row[2:]) != {"–"}]
    tables = [markdown.table(TIME_COLUMNS, [row for row, _ in rows])]
    if measured:
        tables.append(markdown.table(gradients, measured))
    return "\n\n".join(tables)


def against_peers(records: list[Record]) -> str:
    """Returns the times of the cases that have a peer, with the fewest chains that each route was run with."""
    rows: dict[str, list[str]] = {}
    for name, runs in outcomes.by_case(records).items():
        if any(run.tool in PEERS for run in runs):
            for row, _ in comparisons(name, runs):  # in the order of their chains
                rows.setdefault(row[0], row)
    return markdown.table(TIME_COLUMNS, rows.values())
