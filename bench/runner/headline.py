"""The headline figures, which begin docs/benchmarks.md and are repeated in the README."""

import math
from statistics import median

from bench.runner import gradient_tables, tables, tall_tables
from bench.runner.markdown import figure, table
from bench.runner.outcomes import by_case
from bench.runner.records import BenchError, Record, converged


def speed_ups(ratios: list[float]) -> str:
    """Returns the median and the range. A case without a ratio, which needs both sides to converge, is left out."""
    known = [ratio for ratio in ratios if 0 < ratio < math.inf] or [math.nan]
    return f"median speed-up **{figure(median(known), '×')}** ({figure(min(known))} to {figure(max(known))})"


def convergence(records: list[Record]) -> tuple[str, str]:
    found = tables.complete(records).values()
    ours, theirs = tables.count_converged(found)
    return f"converged on **{ours} of {len(found)}**", f"stanli, which converged on {theirs}"


def against_sampling(records: list[Record]) -> tuple[str, str]:
    ratios = [match.speed_up for match in tables.complete(records).values() if match.ratios()]
    slower = sum(ratio < 1 for ratio in ratios)
    return f"{speed_ups(ratios)}; slower on {slower} of {len(ratios)}", "stanli's sampling alone"


def against_process(records: list[Record]) -> tuple[str, str]:
    return speed_ups(list(map(tables.whole_process, tables.complete(records).values()))), "stanli's whole process"


def held_out(records: list[Record]) -> tuple[str, str]:
    found = tables.complete(records).values()
    ours, theirs = tables.count_converged(found)
    result = f"{speed_ups([match.speed_up for match in found])}; converged on {ours} of {len(found)}"
    return result, f"stanli's sampling alone; it converged on {theirs}"


def gradients(records: list[Record]) -> tuple[str, str]:
    ratios = [gradient_tables.speed_up(runs, "CmdStan") for runs in by_case(records).values()]
    faster = sum(ratio > 1 for ratio in ratios)
    return f"faster on **{faster} of {len(ratios)}**; {speed_ups(ratios)}", "CmdStan with `--O1`"


def large(records: list[Record]) -> tuple[str, str]:
    ratios = [match.speed_up for match in tables.complete(records).values() if match.ratios()]
    return f"{speed_ups(ratios)} on {len(ratios)} models", "nutpie or CmdStan, whichever was faster in pilot runs"


def tall(records: list[Record]) -> tuple[str, str]:
    result = tall_tables.median(by_case(records).get("cluster-subsampled-100000000", []))
    if not (result and converged(result)):
        raise BenchError("the headline needs a converged run of cluster-subsampled-100000000 in the suite tall-growth")
    memory = f"at most **{figure(result['megabytes'])} MB** in each of {len(result['processes'])} processes"
    return f"{memory}; {figure(result['seconds'])} CPU s", "no peer was run"


# The subject of a row, its section of docs/benchmarks.md, its suite, and the function for its result and peer.
ROWS = (
    ("posteriordb, within 10 CPU s a run", "posteriordb", "posteriordb", convergence),
    ("those on which both converged, mostly small", "where-drey-loses", "posteriordb", against_sampling),
    ("the same, with both tools' start-up", "posteriordb", "posteriordb", against_process),
    ("slower models that drey was not tuned on", "held-out-models", "held-out-peers", held_out),
    ("one gradient of the hardest posteriors", "the-hardest-posteriors", "hard-gradients", gradients),
    ("large structured models that drey was tuned on", "large-models", "large", large),
    ("100 million rows, subsampled by the approximate `hmcecs`", "tall-data", "tall-growth", tall),
)


def figures(suites: dict[str, list[Record]], page: str) -> str:
    """Returns the table. Its links lead to page, the relative path of docs/benchmarks.md, or "" on that page itself."""
    rows = ([f"[{subject}]({page}#{section})", *cells(suites[suite])] for subject, section, suite, cells in ROWS)
    return table(["benchmark", "drey", "against"], rows)
