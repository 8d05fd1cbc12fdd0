"""The tables of the suites that serve development, and are not in the manual."""

import math
from collections.abc import Callable, Iterable

from bench.runner.markdown import NOT_MEASURED, figure, mean_ratio, table
from bench.runner.outcomes import by_case, grouped, matches, middle
from bench.runner.records import TARGET_ESS, Record, Result
from bench.runner.tables import MATCH_COLUMNS, lockstep_gradients, match_row

MAX_R_HAT_FOR_ESS = 1.05  # beyond it, an ESS is unreliable


def cost(result: Result) -> float:
    """Returns the CPU seconds for an ESS of 400, pro rata."""
    if "problem" in result or result["r_hat"] > MAX_R_HAT_FOR_ESS:
        return math.inf
    return result["seconds"] * TARGET_ESS / result["ess"]


def seconds(result: Result) -> float:
    return math.inf if "problem" in result else result["seconds"]


def typical(runs: Iterable[Record], key: Callable[[Result], float]) -> Result:
    """Returns the result of the median seed."""
    return middle([run.result for run in runs] or [{"problem": NOT_MEASURED}], key)


def cell(result: Result, x: float) -> str:
    if result.get("problem") == "limit":
        return f"killed at {result['seconds']} s"
    return result.get("problem") or (figure(x) if x < math.inf else f"R-hat {result['r_hat']:.2f}")


def regret(records: list[Record]) -> str:
    rows, regrets = [], []
    for case, runs in by_case(records).items():
        groups = grouped(runs, lambda run: run.settings.get("kernel"))
        default = typical(groups.pop(None, []), cost)
        by_hand = {str(kernel): cost(typical(group, cost)) for kernel, group in groups.items()} or {"": math.inf}
        winner = min(by_hand, key=by_hand.__getitem__)
        regrets.append(cost(default) / by_hand[winner])
        rows.append([case, default.get("kernel", ""), cell(default, cost(default)), winner, figure(by_hand[winner])])
        rows[-1].append(figure(regrets[-1], "×"))
    rows.append(["geometric mean", "", "", "", "", mean_ratio(regrets)])
    return table(["posterior", "default", "CPU s for ESS 400", "best by hand", "CPU s", "regret"], rows)


def speed(result: Result) -> float:
    """Returns the least of bulk, tail and folded ESS per CPU second."""
    return 0 if "problem" in result else min(result["ess"], result["folded_ess"]) / result["seconds"]


def progress(records: list[Record]) -> str:
    rows, ratios = [], []
    for case, runs in by_case(records).items():
        new, old = (typical((r for r in runs if r.tool == tool), lambda r: -speed(r)) for tool in ("drey", "earlier"))
        ratios.append(speed(new) / (speed(old) or math.nan))
        speeds = (cell(r, speed(r)) + "†" * (r.get("r_hat", 1) > MAX_R_HAT_FOR_ESS) for r in (new, old))
        cost_cells = (figure(seconds(new)), figure(new.get("megabytes", 0)))
        rows.append([case, new.get("kernel", ""), *cost_cells, *speeds, figure(ratios[-1], "×")])
    rows.append(["geometric mean", "", "", "", "", "", mean_ratio(ratios)])
    header = ["posterior", "kernel", "CPU s", "peak MB", "ESS per CPU second", "earlier", "speed-up"]
    return table(header, rows) + f"\n\n† R-hat is above {MAX_R_HAT_FOR_ESS}."


def peers(records: list[Record]) -> str:
    found = matches(records)
    rates = {case: (match.ratios() or [math.nan])[-1] for case, match in found.items()}
    rows = [[*match_row(case, match), figure(rates[case], "×")] for case, match in found.items()]
    rows.append(["geometric mean", *("" for _ in MATCH_COLUMNS[1:]), mean_ratio(list(rates.values()))])
    return table([*MATCH_COLUMNS, "in ESS per CPU second"], rows)


def tails(records: list[Record]) -> str:
    rows = []
    for case, runs in by_case(records).items():
        shares, z = ([abs(x) for run in runs for x in run.result.get(key, [])] for key in ("shares", "z"))
        cells = [f"{min(shares):.2%} to {max(shares):.2%}", figure(max(z))] if z else [NOT_MEASURED, ""]
        rows.append([case, len(z), *cells])
    return table(["posterior", "quantiles of NUTS", "the default's draws beyond them", "largest error, in SE"], rows)


def emulated(records: list[Record]) -> str:
    rows = []
    for (case, slots), runs in sorted(grouped(records, lambda run: (run.case, run.settings["slots"])).items()):
        result = typical(runs, lambda result: result.get("wall_seconds", math.inf))
        gradients = lockstep_gradients(result) if "warmup_gradients" in result else math.inf
        rows.append([case, slots, result.get("chains", ""), cell(result, result.get("wall_seconds", 0))])
        rows[-1] += [figure(gradients), figure(seconds(result)), figure(result.get("load", 0))]
    return table(["posterior", "slots", "chains", "wall s", "sequential gradients", "cluster's CPU s", "load"], rows)


def libraries(records: list[Record]) -> str:
    rows, ratios = [], []
    for case, runs in by_case(records).items():
        groups = grouped(runs, lambda run: run.settings.get("sampler"))
        timed = typical(groups.pop(None, []), lambda result: result.get("drey_microseconds", math.inf))
        fits = {sampler: typical(group, seconds) for sampler, group in groups.items()}
        ratios.append([library_speed_up(fits, key) for key in ("seconds", "sampling_seconds")])
        times = ", ".join(f"{sampler} {cell(fit, seconds(fit))}" for sampler, fit in fits.items())
        gradients = ", ".join(figure(timed.get(f"{name}_microseconds", 0)) for name in ("drey", "jax"))
        rows.append([case, times, *(figure(ratio, "×") for ratio in ratios[-1]), gradients])
    rows.append(["geometric mean", "", *(mean_ratio([pair[i] for pair in ratios]) for i in (0, 1)), ""])
    return table(["case", "CPU s of the fit", "speed-up", "of the sampling call", "gradient, µs: drey, JAX"], rows)


def library_speed_up(fits: dict[object, Result], key: str) -> float:
    """Compares bulk ESS per CPU second with the fastest native sampler's."""
    rates = {sampler: fit["ess"] / fit[key] for sampler, fit in fits.items() if "problem" not in fit}
    return rates.pop("drey", math.nan) / max(rates.values(), default=math.nan)
