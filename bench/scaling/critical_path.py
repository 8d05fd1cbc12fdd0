"""Measures the critical path from submission to summary, on 4 × 32 emulated cores and on 8. Recorded runs are kept."""

import argparse
import hashlib
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from random import Random
from statistics import geometric_mean, median

from bench.runner import records
from bench.runner.markdown import figure, table
from bench.runner.records import BenchError, Record, Result
from bench.scaling.hierarchical import LARGE, MODELS, SEED

ROOT = Path(__file__).resolve().parents[2]
PUBLISHED = ROOT / "bench" / "scaling" / "records.jsonl"
PAGES = (ROOT / "docs" / "benchmarks.md", ROOT / "README.md")
MARKED = re.compile(r"(<!-- critical path: (\w+) -->\n).*?(<!-- end of critical path -->)", re.S)
SUITE = "critical-path"

# The flags of bench/cmd/criticalpath, and those of drey run.
SETUPS = {
    "cluster": (["-workers=4", "-cores=32", "-cluster"], ["--chains=auto"]),
    "wide": (["-workers=4", "-cores=32", "-cluster"], ["--chains=128", "--stop-ess=400"]),  # auto, for a slow model
    "auto": (["-cores=8"], ["--chains=auto"]),
    "default": (["-cores=8"], []),
}
SETUP_NAMES = {
    "cluster": "4 × 32 cores, `--chains auto`",
    "wide": "4 × 32 cores, 128 chains",
    "auto": "8 cores, `--chains auto`",
    "default": "8 cores, default",
}
GRADIENTS, SECONDS, SLOW_SECONDS = range(3)  # the measures of a path
STAGES = {
    "tracing and compiling": ("planning", "compiling"),
    "audit and fit": ("audit", "fit"),
    "warmup and sampling": ("lockstep driver", "lockstep rounds", "warmup", "sampling"),
    "coordinator and storage": ("storage",),
    "checks and summary": ("checks", "summary"),
}

Setups = dict[str, list[Result]]  # the runs of one model by setup, one for each seed
Runs = dict[str, Setups]  # by model


def converged(run: Result) -> bool:
    """Many short chains need drey's own tests."""
    return not {"ess", "r_hat"} & set(run["Warnings"])


def share(runs: Iterable[Result]) -> str:
    verdicts = [converged(run) for run in runs]
    return f"{sum(verdicts)} of {len(verdicts)}"


def in_stages(run: Result, stages: Iterable[str], measure: int = SECONDS) -> float:
    return float(sum(run["Stages"][stage][measure] for stage in stages if stage in run["Stages"]))


def length(runs: list[Result], measure: int, without: tuple[str, ...] = ()) -> float:
    return float(median(run["Path"][measure] - in_stages(run, without, measure) for run in runs))


def ratio(setups: Setups, measure: int, without: tuple[str, ...] = ()) -> float:
    """Divides the cluster's path by the shortest on 8 cores. Setups that always converged have precedence."""
    laptop = [setups["auto"], setups["default"]]
    laptop = [runs for runs in laptop if all(map(converged, runs))] or laptop
    cluster = setups["wide" if measure == SLOW_SECONDS else "cluster"]
    return length(cluster, measure, without) / min(length(runs, measure, without) for runs in laptop)


def spread(models: list[Setups], measure: int, without: tuple[str, ...] = ()) -> str:
    ratios = [ratio(setups, measure, without) for setups in models]
    return f"{min(ratios):.2f} to {max(ratios):.2f}"


def of_usual_size(runs: Runs) -> list[Setups]:
    """Returns the models that count in means and ranges."""
    return [setups for name, setups in runs.items() if name != LARGE]


def headline(runs: Runs) -> str:
    models = of_usual_size(runs)
    if not models:
        return ""
    return (
        "**A cluster pays only once a gradient takes milliseconds.** On models that take about a second on 8 cores, "
        f"128 cores take {spread(models, SECONDS)} times as long.\n"
        f"If a gradient took 5 ms, they would take {spread(models, SLOW_SECONDS)} times as long."
    )


def overview(models: list[Setups], setup: str) -> list[str]:
    runs = [run for setups in models for run in setups[setup]]
    gradients = [run["Path"][GRADIENTS] for run in runs]
    least_ess = min(run["ESS"] for run in runs)
    return [SETUP_NAMES[setup], share(runs), *map(figure, (least_ess, geometric_mean(gradients), max(gradients)))]


def comparison(name: str, setups: Setups) -> list[str]:
    """Marks the time of a setup with † unless all its runs converged."""
    chosen = ", ".join(sorted({f"{run['Chains']} × `{run['Kernel']}`" for run in setups["cluster"]}))
    seconds = [figure(length(setups[s], SECONDS)) + ("" if all(map(converged, setups[s])) else " †") for s in SETUPS]
    return [name, chosen, *seconds, f"{ratio(setups, SECONDS):.2f}", f"{ratio(setups, SLOW_SECONDS):.2f}"]


def breakdown(name: str, cluster: list[Result]) -> list[str]:
    seconds = [median(in_stages(run, stages) for run in cluster) for stages in STAGES.values()]
    submitter = max(run["SubmitterGradients"] for run in cluster)
    return [name, *(f"{s:.2f}" for s in seconds), f"{submitter:,}"]


def by_model(shown: list[Record]) -> Runs:
    runs: Runs = {}
    for record in shown:
        runs.setdefault(record.case, {}).setdefault(record.settings["setup"], []).append(record.result)
    return runs


def times(runs: Runs) -> list[str]:
    """Returns the paragraphs that the manual shows."""
    parts = []
    if models := of_usual_size(runs):
        without_storage = spread(models, SECONDS, ("storage",))
        parts += [headline(runs), f"Without the coordinator and storage, the first range would be {without_storage}."]
    columns = ["model", "chosen on the cluster", *SETUP_NAMES.values(), "ratio", "ratio at 5 ms"]
    return [
        *parts,
        "The median seconds of each model, and the cluster's time over that of the best on 8 cores:",
        table(columns, [comparison(name, setups) for name, setups in runs.items()]),
    ]


def details(runs: Runs) -> list[str]:
    """Returns the paragraphs that only the command prints."""
    parts = []
    if models := of_usual_size(runs):
        columns = ["setup", "converged", "least ESS", "sequential gradients, geometric mean", "the most"]
        parts.append(table(columns, [overview(models, setup) for setup in SETUPS]))
    stages = [breakdown(name, setups["cluster"]) for name, setups in runs.items()]
    return [
        *parts,
        "The seconds of `--chains auto` on the cluster, by stage:",
        table(["model", *STAGES, "the submitter's gradients"], stages),
    ]


def tables(shown: list[Record], detailed: bool = False) -> str:
    runs = by_model(shown)
    if not runs:
        return "`make bench-scaling` prints the tables."
    return "\n\n".join([*times(runs), *(details(runs) if detailed else []), f"CPU: {shown[0].machine}."])


def pages(shown: list[Record]) -> dict[Path, str]:
    """Returns the text of each page with the figures of these records."""
    blocks = {"headline": headline(by_model(shown)), "tables": tables(shown)}
    return {page: MARKED.sub(lambda m: f"{m[1]}\n{blocks[m[2]]}\n\n{m[3]}", page.read_text()) for page in PAGES}


def sample(tool: Path, case: str, setup: str, seed: int) -> Result:
    cores, flags = SETUPS[setup]
    with tempfile.TemporaryDirectory() as folder:
        model = MODELS[case](Random(SEED), Path(folder))
        output = subprocess.check_output([tool.resolve(), "-json", *cores, *model, *flags, f"--seed={seed}"])
    run: Result = json.loads(output, parse_float=lambda text: records.rounded(float(text)))
    return run | {"Warnings": [warning["kind"] for warning in run["Warnings"] or []]}


def measure_all(args: argparse.Namespace) -> Iterator[Record]:
    cpu = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.M)
    machine = cpu[1] if cpu else "unknown"
    version = hashlib.sha256(args.tool.read_bytes()).hexdigest()[:12]
    known = {record.key: record for record in records.load(args.records)}
    for case in args.cases:
        for setup in SETUPS:
            seeds = 1 if case == LARGE or setup == "default" else args.seeds  # those runs cost the most
            for seed in range(1, seeds + 1):
                record = Record(SUITE, case, "drey", {"setup": setup}, seed, machine, version, {})
                if record.key not in known:
                    record.result.update(sample(args.tool, case, setup, seed))
                    records.append(args.records, record)
                    print(case, setup, seed, record.result["Path"], *record.result["Warnings"], file=sys.stderr)
                yield known.get(record.key, record)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m bench.scaling.critical_path", description=__doc__)
    add = parser.add_argument
    add("--cases", nargs="+", choices=MODELS, default=list(MODELS))
    add("--seeds", type=int, default=3, help="their number (default: %(default)s)")
    add("--tool", type=Path, default=ROOT / "bin" / "criticalpath", help="(default: bin/criticalpath)")
    add("--records", type=Path, default=ROOT / "bench" / "out" / "critical-path.jsonl")
    add("--publish", action="store_true", help="write the records and their tables into the manual and the README")
    args = parser.parse_args()
    if args.seeds < 1:
        parser.error("--seeds must be at least 1")
    shown = list(measure_all(args))
    print(tables(shown, detailed=True))
    if args.publish:
        for page, text in pages(shown).items():
            page.write_text(text)
        PUBLISHED.write_text("".join(record.line() for record in shown))


if __name__ == "__main__":
    try:
        main()
    except (BenchError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"bench: {error}")
    except KeyboardInterrupt:
        sys.exit("bench: interrupted; the same command resumes")
