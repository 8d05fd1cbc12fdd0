"""Compares the fits of the part `fit`: drey with the peers, --engine auto with the better engine, and the yardstick."""

import math
import statistics
from collections.abc import Callable, Sequence
from typing import NamedTuple

from bench.gpu import fit, yardstick
from bench.gpu.records import Record, Status
from bench.runner.markdown import figure, mean_ratio, table

NONE = "–"
MICROSECONDS = 1e6


class Time(NamedTuple):
    seconds: float = math.inf
    is_bound: bool = False  # a run reached its limit, so the time is a lower bound
    tool: str = ""

    def __str__(self) -> str:
        return "over " * self.is_bound + figure(self.seconds)


def median_time(runs: Sequence[Record]) -> Time:
    """Returns one tool's median over its seeds. A run that ended without converging counts as endless."""

    def time(run: Record) -> Time:
        if run["status"] == Status.LIMIT:
            return Time(run["limit_seconds"], True, run["tool"])
        return Time(run["wall_seconds"], False, run["tool"]) if run["converged"] else Time()

    return statistics.median_high(map(time, runs))


def least_time(runs: Sequence[Record], includes: Callable[[str], bool]) -> Time:
    """Returns the time of the fastest of the tools that are included. At a tie, a time precedes a bound."""
    tools = {run["tool"] for run in runs if includes(run["tool"])}
    return min((median_time([run for run in runs if run["tool"] == tool]) for tool in tools), default=Time())


def ratio(above: Time, below: Time) -> float:
    """Returns NaN if nothing is known: a time is missing, or the divisor is only a bound."""
    return math.nan if below.is_bound or math.inf in (above.seconds, below.seconds) else above.seconds / below.seconds


def ratio_cell(above: Time, below: Time) -> str:
    known = not math.isnan(ratio(above, below))
    return "over " * above.is_bound + figure(ratio(above, below), "×") if known else NONE


def mean_cell(ratios: Sequence[tuple[float, bool]]) -> str:
    """Formats the geometric mean of ratios, each with whether it is only a lower bound."""
    is_bound = any(bound and not math.isnan(value) for value, bound in ratios)
    return "over " * is_bound + mean_ratio([value for value, _ in ratios])


def speed_ups(by_model: dict[str, list[Record]]) -> str:
    rows = []
    main = []
    for model, runs in by_model.items():
        drey = least_time(runs, lambda tool: tool.startswith("drey"))
        peer = least_time(runs, lambda tool: tool in fit.PEER_TOOLS)
        tried = len({run["tool"] for run in runs if run["tool"] in fit.PEER_TOOLS})
        rows.append([f"`{model}`", drey, drey.tool or NONE, peer, peer.tool or NONE, tried, ratio_cell(peer, drey)])
        if model in fit.MAIN_MODELS:
            main.append((ratio(peer, drey), peer.is_bound))
    main += [(math.nan, False)] * (len(fit.MAIN_MODELS) - len(main))
    rows.append(["geometric mean of the main models", *[""] * 5, mean_cell(main)])
    return table(["model", "drey, s", "with", "fastest peer, s", "with", "peers' settings tried", "speed-up"], rows)


def on_cores(by_model: dict[str, list[Record]]) -> str:
    rows = []
    ratios = []
    for model in fit.UNIT_MODELS:
        runs = by_model.get(model, [])
        drey, nuts = (least_time(runs, tool.__eq__) for tool in ("wasm:stop", "wasm:nuts"))
        peer = least_time(runs, fit.CORE_SETTINGS.__contains__)
        rows.append([f"`{model}`", drey, nuts, ratio_cell(nuts, drey), peer, peer.tool or NONE, ratio_cell(peer, drey)])
        ratios.append((ratio(peer, drey), peer.is_bound))
    rows.append(["geometric mean", *[""] * 5, mean_cell(ratios)])
    return table(["on the cores", "drey, s", "its NUTS, s", "speed-up", "fastest peer, s", "with", "speed-up"], rows)


def choices(by_model: dict[str, list[Record]]) -> str:
    rows = []
    for model, runs in by_model.items():
        auto, device, wasm = (least_time(runs, tool.__eq__) for tool in ("auto", "drey", "wasm"))
        chosen = ", ".join(sorted({run["engine"] for run in runs if run["tool"] == "auto" and "engine" in run}))
        rows.append([f"`{model}`", device, wasm, auto, chosen or NONE, ratio_cell(auto, min(device, wasm))])
    return table(["model", "on the device, s", "on wasm, s", "auto, s", "it chose", "over the better"], rows)


def passes(runs: Sequence[Record], timed: Sequence[Record]) -> str:
    """drey's pass takes less than its whole step, which has the transport map and a share of the pass in f64 too."""
    rows = []
    for run in runs:
        plain = [one["seconds"] for one in timed if one["precision"] == "f32" and one["chains"] == run.get("chains")]
        if plain and run["status"] == Status.OK and run["tool"].startswith("drey"):
            busy = min(run["device"]["busy_seconds"], run["seconds"]["sampling"])
            step = busy / (run["leapfrogs"] / run["chains"])
            times = [figure(MICROSECONDS * seconds) for seconds in (step, min(plain))]
            precision = "f32" if run.get("step_precision") == "f32" else run["precision"]
            rows.append([f"`{run['case']}`", run["chains"], precision, *times, figure(step / min(plain), "×")])
    return table(["case", "chains", "steps in", "a whole step, µs", "`pass.cu` in f32, µs", "ratio"], rows)


def tables(cases: Sequence[Record]) -> list[str]:
    by_model: dict[str, list[Record]] = {}
    for case in cases:
        timed_out = case["status"] == Status.LIMIT and "limit_seconds" in case
        if case.get("cache") == "cold" and (case["status"] == Status.OK or timed_out):
            by_model.setdefault(case["model"], []).append(case)
    timed = [one for case in cases if case["case"] == yardstick.CASE for one in case.get("passes", [])]
    found = [speed_ups(by_model), choices(by_model)]
    if any(case.get("tool") in fit.CORE_SETTINGS for case in cases):
        found.append(on_cores(by_model))
    return [*found, passes(by_model.get("crossed", []), timed)] if timed else found
