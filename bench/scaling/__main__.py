"""Measures the time to convergence against the number of cores, and prints tables for docs/benchmarks.md."""

import argparse
import math
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from statistics import geometric_mean, median

from bench.scaling import cluster, runs
from bench.scaling.posteriors import ALL, HELD_OUT, OUT, TUNED
from bench.scaling.runs import BASELINE, Drey, Result
from bench.structured.tables import figure, marked

MIN_CHAINS, MAX_CHAINS = 16, 128  # of --chains auto
AUTO = "--chains=auto"
COORDINATOR_RUNS = {"NUTS": ["--kernel=nuts"], "default": []}


def cell(x: float, suffix: str = "") -> str:
    return figure(x) + suffix if 0 < x < math.inf else "–"


def footnote(results: Sequence[Result]) -> str:
    """Says how many of the seeds did not converge, and if they had a transport map."""
    failures = sum(not runs.converged(result) for result in results)
    notes = [f"{failures} of {len(results)} unconverged"] if failures else []
    if mapped := [result for result in results if result.get("has_map")]:
        notes.append("map" if mapped[0]["map_gradients"] else "map, without its fit")
    return f" ({'; '.join(notes)})" if notes else ""


def mean_ratio(ratios: Sequence[float]) -> str:
    """A posterior without a ratio must not vanish from the mean unnoticed."""
    known = [ratio for ratio in ratios if 0 < ratio < math.inf]
    missing = f" ({len(known)} of {len(ratios)})" if len(known) < len(ratios) else ""
    return cell(geometric_mean(known or [math.inf]), "×") + missing


def cluster_plan(cores: int) -> list[str]:
    """Returns what --chains auto chooses on a cluster of these cores. A local run then has the same draws."""
    chains = min(max(cores, MIN_CHAINS), MAX_CHAINS)
    return ["--kernel=lockstep", f"--chains={chains}", "--stop-ess=400", f"--draws={max(1000, 64_000 // chains)}"]


class Benchmark:
    def __init__(self, args: argparse.Namespace) -> None:
        self.args = args
        self.drey = runs.identified(args.drey)
        self.baseline = Drey(BASELINE, runs.baseline_executable)
        self.seeds = [f"--seed={seed}" for seed in range(1, args.seeds + 1)]

    def selected(self, names: Iterable[str]) -> list[str]:
        return [name for name in names if name in (self.args.models or ALL)]

    def baseline_runs(self, name: str) -> list[Result]:
        return [runs.baseline_run(self.baseline, name, seed) for seed in self.seeds]

    def baseline_gradients(self, name: str) -> float:
        return median(map(runs.baseline_gradients, self.baseline_runs(name)))

    def errors(self, name: str, results: Sequence[Result]) -> str:
        """Returns the worst of the seeds, so that one wrong answer shows."""
        reference = runs.sample(self.baseline, name, runs.REFERENCE_FLAGS)
        errors = [runs.errors(result, reference) for result in results if "problem" not in result | reference]
        if not errors:
            return "–"
        typical, largest, ratios = zip(*errors, strict=True)
        return f"{max(typical):.2f} / {max(largest):.2f} / {max(ratios, key=lambda r: abs(math.log(r))):.2f}"

    def gradients_table(self, title: str, names: Sequence[str]) -> str:
        rows: list[list[str]] = []
        ratios: dict[int, list[float]] = {cores: [] for cores in self.args.cores}
        for name in names:
            old, before = self.baseline_runs(name), self.baseline_gradients(name)
            rows.append([name, str(old[0].get("size", "–")), cell(before) + footnote(old)])
            for cores in ratios:
                flags = cluster_plan(cores)
                new = [runs.sample(self.drey, name, [*flags, seed]) for seed in self.seeds]
                after = median(runs.sequential_gradients(result, cores) for result in new)
                ratios[cores].append(before / after)
                rows[-1] += [cell(after) + footnote(new), cell(before / after, "×"), self.errors(name, new)]
        header, means = ["posterior", "parameters", f"`{BASELINE}`"], ["geometric mean", "", ""]
        for cores in ratios:
            header += [f"{cores} cores", "speed-up", "errors"]
            means += ["", mean_ratio(ratios[cores]), ""]
        return marked(title, header, [*rows, means])

    def gradients(self) -> str:
        groups = {"scaling-gradients": self.selected(TUNED), "scaling-held-out": self.selected(HELD_OUT)}
        return "\n\n".join(self.gradients_table(title, names) for title, names in groups.items() if names)

    def emulated(self) -> str:
        rows, seconds = [], self.args.milliseconds / 1000
        worker = [self.args.slow_worker, f"{self.args.milliseconds}ms"]
        for name in self.args.models or TUNED:
            for slots in self.args.slots:
                results = [cluster.emulated(self.drey, worker, slots, name, [AUTO, seed]) for seed in self.seeds]
                result = sorted(results, key=lambda result: result["wall_seconds"])[len(results) // 2]
                gradients = runs.sequential_gradients(result, slots)
                times = [gradients * seconds, 1.5 * gradients * seconds + 2, result["seconds"]]
                rows.append([name, str(slots), str(result["chains"]), cell(result["wall_seconds"]) + footnote(results)])
                rows[-1] += [*map(cell, times), cell(self.baseline_gradients(name) * seconds)]
        header = ["posterior", "slots", "chains", f"emulated at {self.args.milliseconds} ms a gradient, s"]
        header += ["sequential gradients, s", "goal, s", "cluster's CPU, s", f"gradients of `{BASELINE}`, s"]
        return marked("scaling-emulated", header, rows)

    def cpu(self) -> str:
        def seconds(results: Iterable[Result]) -> float:
            return median(result.get("seconds", math.inf) for result in results)

        def shortened(name: str, seed: str, whole: Result) -> Result:
            if "problem" in whole:
                return whole
            draws = math.ceil(whole["draws"] * runs.needed_share(whole))
            return runs.sample(self.baseline, name, [seed, f"--draws={draws}"])

        rows, ratios = [], []
        for name in self.selected(ALL):
            whole = [runs.sample(self.baseline, name, [seed]) for seed in self.seeds]
            short = map(partial(shortened, name), self.seeds, whole)
            new = [runs.sample(self.drey, name, [AUTO, seed]) for seed in self.seeds]
            before, after = (seconds(whole), seconds(short)), seconds(new)
            ratios.append([x / after for x in before])
            rows.append([name, *map(cell, before), cell(after) + footnote(new), *(cell(r, "×") for r in ratios[-1])])
        rows.append(["geometric mean", "", "", "", *map(mean_ratio, zip(*ratios, strict=True))])
        header = ["posterior", f"`{BASELINE}`, CPU s", "cut to ESS 400", "`--chains auto`", "speed-up", "over the cut"]
        return marked("scaling-cpu", header, rows)

    def coordinator(self) -> str:
        rows = []
        for kernel, flags in COORDINATOR_RUNS.items():
            arguments = ["radon", "--chains=256", "--draws=100", "--seed=1", *flags]
            for label, drey in {f"`{BASELINE}`": self.baseline, "drey": self.drey}.items():
                if flags or drey is self.drey:  # the baseline's default is NUTS
                    cost = runs.cached(drey, ["cost-", *arguments], partial(cluster.coordinator_cost, drey, arguments))
                    figures = (cost["coordinator"], cost["workers"], cost["coordinator"] / cost["workers"])
                    rows.append([label, kernel, *map(cell, figures)])
        return marked("scaling-coordinator", ["version", "kernel", "coordinator, CPU s", "worker", "ratio"], rows)


TABLES: dict[str, Callable[[Benchmark], str]] = {
    "gradients": Benchmark.gradients,
    "emulated": Benchmark.emulated,
    "cpu": Benchmark.cpu,
    "coordinator": Benchmark.coordinator,
}


def choices(known: Iterable[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if unknown := set(text.split(",")) - set(known):
            raise argparse.ArgumentTypeError(f"unknown: {', '.join(sorted(unknown))}; choose from {', '.join(known)}")
        return text.split(",")

    return parse


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not positive")
    return int(text)


def numbers(text: str) -> list[int]:
    return [positive(word) for word in text.split(",") if word]


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench.scaling", description=__doc__)
    add = parser.add_argument
    add("--tables", type=choices(TABLES), default=",".join(TABLES), help="(default: %(default)s)")
    add("--models", type=choices(ALL), help="(default: all; for the table emulated, those that were not held out)")
    add("--seeds", type=positive, default=3, help="the number of seeds (default: %(default)s)")
    add("--cores", type=numbers, default="16,128", help="of the table gradients (default: %(default)s)")
    add("--slots", type=numbers, default="4,16,128,1024", help="of the table emulated (default: %(default)s)")
    add("--milliseconds", type=positive, default=20, help="the emulated time per gradient (default: %(default)s)")
    add("--drey", type=Path, default=Path("bin/drey"), help="the executable to measure (default: %(default)s)")
    add("--slow-worker", type=Path, default=Path("bin/slowworker"), help="of the same commit (default: %(default)s)")
    args = parser.parse_args()
    OUT.mkdir(parents=True, exist_ok=True)
    for table in args.tables:
        print(TABLES[table](Benchmark(args)), end="\n\n", flush=True)


if __name__ == "__main__":
    main()
