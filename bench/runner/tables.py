"""The tables of docs/benchmarks.md. They need only the records and Python's standard library."""

import math
from collections.abc import Collection, Iterable
from statistics import median

from bench.runner.markdown import NOT_MEASURED, figure, mean_ratio, table
from bench.runner.outcomes import Match, Outcome, by_case, configuration, matches, middle, outcome
from bench.runner.records import TARGET_ESS, Record, Result
from bench.scaling.held_out import HELD_OUT

CORES = (16, 128)
LOSSES_SHOWN = 5
MATCH_COLUMNS = ("posterior", "drey, CPU s", "ESS", "best peer", "CPU s", "ESS", "speed-up")


def time_and_ess(found: Outcome | None) -> list[str]:
    if not found:
        return [NOT_MEASURED, ""]
    if not found.run:
        return [f"> {figure(found.seconds)}, unconverged" if found.seconds else "failed", ""]
    return [figure(found.seconds), figure(found.run.result["ess"])]


def match_row(case: str, match: Match) -> list[str]:
    peer = configuration(match.theirs.run) if match.theirs and match.theirs.run else ""
    return [case, *time_and_ess(match.ours), peer, *time_and_ess(match.theirs), figure(match.speed_up, "×")]


def large(records: list[Record]) -> str:
    rows = ([*match_row(case, m), m.theirs.tried if m.theirs else 0] for case, m in matches(records).items())
    return table([*MATCH_COLUMNS, "settings tried"], sorted(rows, key=lambda row: not row[-1]))


def complete(records: list[Record]) -> dict[str, Match]:
    return {case: match for case, match in matches(records).items() if match.ours and match.theirs}


def count_converged(found: Collection[Match]) -> tuple[int, int]:
    """Returns the number of cases on which drey converged, and that on which a peer did."""
    ours = sum(bool(match.ours and match.ours.run) for match in found)
    theirs = sum(bool(match.theirs and match.theirs.run) for match in found)
    return ours, theirs


def held_out(records: list[Record]) -> str:
    rows = (match_row(*item) for item in complete(records).items())
    return table([column.removeprefix("best ") for column in MATCH_COLUMNS], rows)


def whole_process(match: Match) -> float:
    """Returns the speed-up if the peer is charged its start-up and compilation, as drey is."""
    run = match.theirs and match.theirs.run
    return match.speed_up * run.result["process_seconds"] / run.result["seconds"] if run else math.nan


def ratio_row(name: str, ratios: list[float]) -> list[object]:
    known = ratios or [math.nan]
    return [name, len(ratios), *(figure(statistic(known), "×") for statistic in (min, median, max))]


def posteriordb(records: list[Record]) -> str:
    found = complete(records).values()
    ends = [tuple(bool(side and side.run) for side in match) for match in found]
    kinds = {"both": (True, True), "only drey": (True, False), "only stanli": (False, True), "neither": (False, False)}
    counts = table(["measured", "both converged", *list(kinds)[1:]], [[len(ends), *map(ends.count, kinds.values())]])
    both = [ratios for match in found if (ratios := match.ratios())]
    rows = [
        ratio_row("CPU time", [time for time, _ in both]),
        ratio_row("effective draws per CPU second", [rate for _, rate in both]),
        ratio_row("**the smaller of the two**", list(map(min, both))),
        ratio_row("the same, against stanli's whole process", [r for m in found if (r := whole_process(m)) > 0]),
    ]
    return counts + "\n\n" + table(["speed-up in", "posteriors", "least", "median", "greatest"], rows)


def losses(records: list[Record]) -> str:
    """Counts the posteriors on which drey is slower or only the peer converges, and lists drey's longest runs."""
    lost = [(case, m) for case, m in complete(records).items() if m.theirs and m.theirs.run and not m.speed_up >= 1]
    longest = sorted(lost, key=lambda item: item[1].ours.cost if item[1].ours else 0, reverse=True)[:LOSSES_SHOWN]
    rows = table(MATCH_COLUMNS, (match_row(*item) for item in longest))
    return f"drey loses on {len(lost)} posteriors. These take it longest:\n\n{rows}"


def posteriordb_details(records: list[Record]) -> str:
    return table(MATCH_COLUMNS, (match_row(*item) for item in matches(records).items())) + "\n\n" + posteriordb(records)


def nuts_gradients(runs: Iterable[Record]) -> float:
    return four_chain_gradients(run for run in runs if run.settings["kernel"] == "nuts")


def four_chain_gradients(runs: Iterable[Record]) -> float:
    """Returns the sequential gradients of four chains, had they stopped at the target ESS."""
    found = outcome(runs)
    if not (found and found.run):
        return math.nan
    result = found.run.result
    before = result.get("map_gradients", 0) + result["warmup_gradients"]
    return before + result["sampling_gradients"] * TARGET_ESS / result["ess"]


def lockstep_gradients(result: Result) -> float:
    return result["warmup_gradients"] + result["sampling_gradients"] if result.get("stopped") else math.inf


def lockstep_run(runs: Iterable[Record], cores: int) -> Result | None:
    results = [run.result for run in runs if run.settings.get("chains") == cores]
    return middle(results, lockstep_gradients) if results else None


def scaling_ratios(records: list[Record], cores: int, tuned: bool) -> list[float]:
    cases = [runs for case, runs in by_case(records).items() if (case in HELD_OUT) != tuned]
    return [nuts_gradients(runs) / lockstep_gradients(lockstep_run(runs, cores) or {}) for runs in cases]


def scaling_row(case: str, runs: list[Record]) -> list[str]:
    before = nuts_gradients(runs)
    row = [case, figure(before) if before > 0 else "unconverged"]
    for result in (lockstep_run(runs, cores) for cores in CORES):
        if result and result.get("stopped"):
            gradients = lockstep_gradients(result)
            speed_up = figure(before / gradients, "×") + " †" * bool(result["warnings"])
            row += [figure(gradients), speed_up, f"{result['mean_error']:.2f}", f"{result['sd_ratio']:.2f}"]
        else:
            row += ["unconverged" if result else NOT_MEASURED, "", "", ""]
    return row


def scaling(records: list[Record]) -> str:
    rows = []
    for tuned, label in ((False, "held out"), (True, "tuned")):
        rows += [scaling_row(case, runs) for case, runs in by_case(records).items() if (case in HELD_OUT) != tuned]
        means = (["", mean_ratio(scaling_ratios(records, cores, tuned)), "", ""] for cores in CORES)
        rows.append([f"**{label}: geometric mean**", "", *(cell for cells in means for cell in cells)])
    header = (cell for cores in CORES for cell in (f"{cores} cores", "speed-up", "error of mean", "sd ratio"))
    return table(["posterior", "four chains", *header], rows)


def scaling_summary(records: list[Record]) -> str:
    """Returns a row for each number of cores, of the held-out and of the tuned posteriors."""
    rows = []
    for tuned, label in ((False, "held out"), (True, "tuned on")):
        cases = [runs for case, runs in by_case(records).items() if (case in HELD_OUT) != tuned]
        for cores in CORES:
            results = (lockstep_run(runs, cores) or {} for runs in cases)
            stopped = [result for result in results if result.get("stopped")]
            speed_up = mean_ratio(scaling_ratios(records, cores, tuned))
            warned = sum(bool(result["warnings"]) for result in stopped)
            error = max((result["mean_error"] for result in stopped), default=math.nan)
            sds = [result["sd_ratio"] for result in stopped] or [math.nan]
            sd_range = f"{min(sds):.2f} to {max(sds):.2f}"
            rows.append([f"{len(cases)} {label}", cores, speed_up, warned, f"{error:.2f}", sd_range])
    return table(["posteriors", "cores", "speed-up", "warned", "error of means", "ratio of sds"], rows)
