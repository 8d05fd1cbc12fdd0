"""Prints the records of the parts as Markdown tables."""

import math
from collections.abc import Callable, Sequence
from pathlib import Path

from bench.gpu import goals, records, yardstick
from bench.gpu.goals import MICROSECONDS, NONE
from bench.gpu.records import Record, Status
from bench.runner.markdown import figure, table

PROBLEM_WIDTH = 200


def outcome(record: Record) -> str:
    if record["status"] == Status.LIMIT and "limit_seconds" in record:
        return f"over {figure(record['limit_seconds'])} s"
    problem = " ".join(record.get("problem", "").replace("|", "/").split())[:PROBLEM_WIDTH]
    return f"{record['status']}: {problem}" if problem else record["status"]


def r_hat(record: Record) -> str:
    return f"{record['r_hat']:.3f}" if record.get("r_hat") else NONE


def right_table(cases: Sequence[Record]) -> str:
    def row(record: Record) -> list[object]:
        difference = NONE
        if record.get("difference") is not None:
            difference = f"{record['difference']:.1f} of {record['threshold']:.1f}"
        ess = figure(record.get("ess") or math.nan)
        return [f"`{record['case']}`", outcome(record), difference, ess, r_hat(record), figure(record["case_seconds"])]

    header = ["case", "result", "largest difference, MCSE", "least ESS", "largest R-hat", "s"]
    return table(header, map(row, sorted(cases, key=lambda record: record["case"])))


def step_table(cases: Sequence[Record]) -> str:
    """The speed-up is over the better of NumPyro's times, with and without loops in CUDA graphs."""
    by_name = {record["case"]: record for record in cases}

    def seconds(record: Record) -> float:
        return record["step_seconds"] if record["status"] == Status.OK else math.inf

    def cell(record: Record) -> str:
        return figure(MICROSECONDS * seconds(record)) if record["status"] == Status.OK else record["status"]

    def row(group: str) -> list[object]:
        tools = ("drey", "numpyro", "numpyro+graphs")
        drey, *numpyro = (by_name.get(f"{group}/{tool}", {"status": NONE}) for tool in tools)
        speed_up = min(map(seconds, numpyro)) / seconds(drey)
        model, chains = group.split("/")
        return [f"`{model}`", f"{int(chains):,}", cell(drey), *map(cell, numpyro), figure(speed_up, "×")]

    groups = dict.fromkeys(name.rpartition("/")[0] for name in by_name)
    header = ["model", "chains", "drey, µs", "NumPyro, µs", "with graphs, µs", "speed-up over the better"]
    return table(header, map(row, groups))


def fit_table(cases: Sequence[Record]) -> str:
    def row(record: Record) -> list[object]:
        model, tool, cache, seed = record["case"].split("/")
        names = [f"`{model}`", "drey on wasm" if tool == "wasm" else tool, cache, seed]
        if record["status"] != Status.OK:
            return [*names, outcome(record), NONE, NONE, NONE, NONE]
        ess = record.get("ess_bulk", math.nan)
        speed = figure(ess / record["wall_seconds"]) if record["converged"] else NONE
        verdict = "yes" if record["converged"] else "no"
        return [*names, figure(record["wall_seconds"]), figure(ess), r_hat(record), verdict, speed]

    fits = [record for record in cases if record["case"] != yardstick.CASE]
    models = [record["case"].partition("/")[0] for record in fits]
    ordered = sorted(fits, key=lambda record: models.index(record["case"].partition("/")[0]))
    header = ["model", "tool", "cache", "seed", "wall s", "least bulk ESS", "largest R-hat", "converged", "ESS/s"]
    return "\n\n".join([table(header, map(row, ordered)), *goals.tables(cases)])


TABLES: dict[str, Callable[[Sequence[Record]], str]] = {"right": right_table, "step": step_table, "fit": fit_table}


def provenance(record: Record) -> str:
    facts = ", ".join(f"{key} {value}" for key, value in record["machine"].items() if isinstance(value, str))
    sizes = "Tiny sizes, " if record["tiny"] else ""
    return f"{sizes}{record['date'][:10]}: {facts}, {record['machine'].get('cores')} cores."


def section(part: str, all_cases: Sequence[Record]) -> str:
    cases = [record for record in all_cases if record["status"] != Status.NOT_STARTED]
    paragraphs = [f"## {part}", *dict.fromkeys(map(provenance, cases))]
    set_up = [record for record in cases if record["case"] == records.SET_UP]
    paragraphs += [f"The set-up {outcome(record)}" for record in set_up if record["status"] != Status.OK]
    paragraphs.append(TABLES[part]([record for record in cases if record["case"] != records.SET_UP]))
    if len(cases) < len(all_cases):
        paragraphs.append(f"Cases that were not started: {len(all_cases) - len(cases)}.")
    return "\n\n".join(paragraphs)


def markdown(directory: Path) -> str:
    """Returns a section for each part that has records in the directory."""
    parts = {part: records.load(directory / f"{part}.jsonl") for part in TABLES}
    return "\n\n".join(section(part, cases) for part, cases in parts.items() if cases)
