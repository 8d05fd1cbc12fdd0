"""Formats the results as the marked tables of docs/benchmarks.md."""

import math
from collections.abc import Callable, Iterable
from statistics import geometric_mean

from bench.structured.case_studies import CASE_STUDIES, GROUPS
from bench.structured.holdout import ALL, HOLDOUT
from bench.structured.posteriors import INSTEVAL, MILLION, SUITE, TEN_MILLION
from bench.structured.results import MAX_R_HAT, Case, Result
from bench.structured.tools import BASELINE, PARAMETERISATIONS, PEERS, PREVIOUS, TOOLS

Results = dict[Case, Result]

NOT_MEASURED = "not measured"
TARGET_ESS = 400
LABELS = {"cmdstan": "CmdStan", "nutpie": "nutpie"}
FRONT_END_LABELS = {"brms": "brms-style Stan code", "pymc": "PyMC", "numpyro": "NumPyro"}


def figure(x: float) -> str:
    return f"{x:.0f}" if x >= 100 else f"{x:.3g}"


def marked(name: str, header: list[str], rows: Iterable[list[str]]) -> str:
    """Returns a table between the markers that bench/cmd/record looks for."""
    lines = [f"| {' | '.join(row)} |" for row in [header, *rows]]
    lines.insert(1, "|---" * len(header) + "|")
    return "\n".join([f"<!-- table: {name} -->", "", *lines, "", "<!-- end of table -->"])


def finished(results: Results, case: Case) -> Result | None:
    result = results.get(case)
    return None if result is None or result.problem else result


def peer_cases(posterior: str, peers: Iterable[str]) -> list[Case]:
    return [Case(posterior, peer, parameterisation) for peer in peers for parameterisation in PARAMETERISATIONS]


def fastest(results: Results, cases: list[Case]) -> Case | None:
    return max((case for case in cases if finished(results, case)), key=lambda case: results[case].speed, default=None)


def speed_cell(results: Results, cases: list[Case]) -> str:
    """Shows the fastest of one tool's parameterisations."""
    best = fastest(results, cases)
    if best is None:
        return next((results[case].problem for case in cases if case in results), NOT_MEASURED)
    speed = figure(results[best].speed) + "†" * (results[best].r_hat > MAX_R_HAT)
    return f"{speed} {best.parameterisation}".strip() + " only" * any(case not in results for case in cases)


def speed_up(results: Results, case: Case, rivals: list[Case]) -> tuple[float, bool] | None:
    """Returns the speed-up over the fastest rival, and whether it is only an upper bound, as some did not finish."""
    ours, best = finished(results, case), fastest(results, rivals)
    if ours is None or best is None:
        return None
    return ours.speed / results[best].speed, not all(finished(results, rival) for rival in rivals)


def ratio_cell(ratio: tuple[float, bool] | None, missing: str = "") -> str:
    return missing if ratio is None else "≤ " * ratio[1] + figure(ratio[0]) + "×"


def speed_table(results: Results) -> str:
    rows = []
    for name in (posterior.name for posterior in SUITE):
        drey, baseline = Case(name, "drey"), [Case(name, BASELINE)]
        row = [name, speed_cell(results, [drey]), speed_cell(results, baseline)]
        row += [ratio_cell(speed_up(results, drey, baseline))]
        row += [speed_cell(results, peer_cases(name, [peer])) for peer in PEERS]
        rows.append([*row, ratio_cell(speed_up(results, drey, peer_cases(name, PEERS)))])
    return marked("structured", ["posterior", "drey", BASELINE, "speed-up", *LABELS.values(), "speed-up"], rows)


def over_suite(results: Results, rivals: Callable[[str], list[Case]], combine: Callable[[list[float]], float]) -> str:
    ratios = [r for p in SUITE if (r := speed_up(results, Case(p.name, "drey"), rivals(p.name)))]
    if not ratios:
        return NOT_MEASURED
    combined = combine([ratio for ratio, _ in ratios]), any(is_bound for _, is_bound in ratios)
    return f"{ratio_cell(combined)} ({len(ratios)} of {len(SUITE)} posteriors)"


def against_lmer(results: Results) -> str:
    """Scales a run that fell short of the target ESS as a whole, warmup included, which overstates drey's time."""
    drey, lmer = (finished(results, Case(INSTEVAL.name, tool)) for tool in ("drey", "lmer"))
    if drey is None or lmer is None:
        return NOT_MEASURED
    ratio = figure(drey.seconds * max(1, TARGET_ESS / drey.ess) / lmer.seconds)
    return f"{ratio}×" + f" (scaled from an ESS of {drey.ess:.0f})" * (drey.ess < TARGET_ESS)


def million_rows(results: Results) -> list[list[str]]:
    case = Case(MILLION.name, "drey")
    million, ten_million = finished(results, case), finished(results, Case(TEN_MILLION.name, "drey"))
    gain = ratio_cell(speed_up(results, case, [Case(MILLION.name, BASELINE)]), NOT_MEASURED)
    growth = f"{figure(ten_million.seconds / million.seconds)}×" if million and ten_million else NOT_MEASURED
    return [
        [f"million: speed-up over {BASELINE}", "≥ 30×", gain],
        ["million: peak memory", "≤ 1000 MB", f"{million.megabytes:.0f} MB" if million else NOT_MEASURED],
        ["ten-million: CPU time, relative to million", "≤ 12×", growth],
    ]


def goal_table(results: Results) -> str:
    def baseline(posterior: str) -> list[Case]:
        return [Case(posterior, BASELINE)]

    over_peers = over_suite(results, lambda posterior: peer_cases(posterior, PEERS), geometric_mean)
    rows = [
        [f"speed-up over {BASELINE}, geometric mean", "≥ 15×", over_suite(results, baseline, geometric_mean)],
        [f"speed-up over {BASELINE}, smallest", "≥ 3×", over_suite(results, baseline, min)],
        ["speed-up over the faster peer, geometric mean", "≥ 30×", over_peers],
        [f"insteval: CPU time for an ESS of {TARGET_ESS}, relative to `lmer`", "≤ 2×", against_lmer(results)],
        *million_rows(results),
    ]
    for tool, label in FRONT_END_LABELS.items():
        ratio = speed_up(results, Case(INSTEVAL.name, tool), [Case(INSTEVAL.name, "drey")])
        quantity = f"insteval from {label}: speed, relative to the formula"
        rows.append([quantity, "≥ 0.5×", ratio_cell(ratio, NOT_MEASURED)])
    return marked("structured-goals", ["quantity", "goal", "measured"], rows)


def largest_difference(a: Result, b: Result) -> float:
    """Compares the means, sds and quantiles of two runs' global parameters, in Monte Carlo standard errors."""
    return max(abs(x - y) / math.hypot(dx, dy) for (x, dx), (y, dy) in zip(a.marginals, b.marginals, strict=True))


def holdout_table(results: Results) -> str:
    rows, ratios = [], []
    for name in (posterior.name for posterior in HOLDOUT):
        drey, baseline = Case(name, "drey"), Case(name, BASELINE)
        new, old, ratio = finished(results, drey), finished(results, baseline), speed_up(results, drey, [baseline])
        row = [name, new.kernel if new else "", speed_cell(results, [drey]), speed_cell(results, [baseline])]
        rows.append([*row, ratio_cell(ratio), f"{largest_difference(new, old):.1f}" if new and old else ""])
        ratios += [ratio[0]] if ratio else []
    if ratios:
        rows.append([f"geometric mean of {len(ratios)}", "", "", "", f"{figure(geometric_mean(ratios))}×", ""])
    header = ["posterior", "kernel", "drey", BASELINE, "speed-up", "largest difference"]
    return marked("structured-holdout", header, rows)


def case_study_table(results: Results) -> str:
    """Compares drey with PREVIOUS, on the case studies and on the suite. A posterior that neither ran has no row."""
    rows = []
    for group, names in (GROUPS | {"suite": [p.name for p in SUITE]}).items():
        pairs = [(Case(name, "drey"), Case(name, PREVIOUS)) for name in names]
        pairs = [(new, old) for new, old in pairs if old in results or (new in results and group in GROUPS)]
        for new, old in pairs:
            row = [new.posterior, results.get(new, Result()).kernel, speed_cell(results, [new])]
            rows.append([*row, speed_cell(results, [old]), ratio_cell(speed_up(results, new, [old]))])
        if ratios := [ratio[0] for new, old in pairs if (ratio := speed_up(results, new, [old]))]:
            label = f"{group}: geometric mean of {len(ratios)} of {len(names)}"
            rows.append([label, "", "", "", f"{figure(geometric_mean(ratios))}×"])
    return marked("structured-case-studies", ["posterior", "kernel", "drey", PREVIOUS, "speed-up"], rows)


def run_row(case: Case, result: Result) -> list[str]:
    label = f"drey, from {FRONT_END_LABELS[case.tool]}" if case.tool in FRONT_END_LABELS else LABELS.get(case.tool)
    names = [case.posterior, f"{label or case.tool} {case.parameterisation}".strip(), result.length]
    if result.problem:
        return [*names, result.problem, "", "", "", ""]
    sampling = [f"{result.ess:.0f}", f"{result.r_hat:.3f}", str(result.divergences)] if result.length else [""] * 3
    return [*names, figure(result.seconds), f"{result.megabytes:.0f}", *sampling]


def run_table(results: Results) -> str:
    cases = sorted(results, key=lambda case: (list(ALL).index(case.posterior), TOOLS.index(case.tool), case))
    header = ["posterior", "tool", "chains × (warmup + draws)", "CPU s", "peak MB", "ESS", "R-hat", "divergences"]
    return marked("structured-runs", header, (run_row(case, results[case]) for case in cases))


def all_tables(results: Results) -> str:
    """Omits the table of held-out posteriors or case studies if none has run, so that recording keeps the manual's."""
    held_out = [holdout_table] if any(ALL[case.posterior] in HOLDOUT for case in results) else []
    studies = [case_study_table] if any(c.posterior in CASE_STUDIES or c.tool == PREVIOUS for c in results) else []
    return "\n\n".join(table(results) for table in (speed_table, goal_table, *held_out, *studies, run_table))
