"""Runs drey, counts a run's sequential gradients, and caches the results in bench/out/scaling."""

import hashlib
import json
import math
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple, TypeAlias

import numpy as np
from bench.scaling.posteriors import ALL, OUT
from bench.structured import process
from bench.structured.posteriors import BENCH, write_whole
from bench.structured.results import MAX_R_HAT as MAX_R_HAT_FOR_ESS
from bench.structured.tables import TARGET_ESS

BASELINE = "6c5d99cf"  # the last commit before the lockstep warmup
MAX_R_HAT = 1.01
LIMIT = 120  # CPU seconds of any run
REFERENCE_FLAGS = ("--draws=4000", "--seed=1000")
MAP_FIT = "gradients of the map's fit: "

Result: TypeAlias = dict[str, Any]  # if it has the key "problem", it may lack the others


class RunFailed(Exception):
    """drey run ended with an error."""


class Drey(NamedTuple):
    label: str  # the directory of its cached results
    path: Callable[[], Path]  # called only if a result is missing


def identified(path: Path) -> Drey:
    return Drey(hashlib.sha256(path.read_bytes()).hexdigest()[:12], lambda: path)


def baseline_executable() -> Path:
    """Builds the baseline from the repository's history, once.

    It does not record the gradients of a transport map's fit, so a line is added that prints them.
    """
    executable = OUT / f"drey-{BASELINE}"
    if not executable.exists():
        with tempfile.TemporaryDirectory() as source:
            archive = subprocess.check_output(["git", "archive", BASELINE], cwd=BENCH.parent)
            subprocess.run(["tar", "-x"], input=archive, cwd=source, check=True)
            file, line = Path(source, "internal/sampler/laplace/fit.go"), "refusal := fit(d, run, s, targetAccept)\n"
            file.write_text(file.read_text().replace(line, f'{line}fmt.Printf("{MAP_FIT}%d\\n", d.count)\n'))
            subprocess.run(["go", "build", "-o", executable, "./cmd/drey"], cwd=source, check=True)
    return executable


def cached(drey: Drey, key: Sequence[str], measure: Callable[[], Result]) -> Result:
    path = OUT / drey.label / ("".join(key) + ".json")
    if not path.exists():
        print(drey.label, *key, file=sys.stderr)
        write_whole(path, json.dumps(measure()))
    return json.loads(path.read_text())


@cache
def command(drey: Drey, name: str) -> tuple[str, ...]:
    # The default engine would depend on whether XLA is installed.
    return (str(drey.path()), "run", *ALL[name](), "--engine=wasm", "--json", "--quiet")


def statistics(drey: Drey, directory: Path, phase: str, site: str) -> dict[str, Any]:
    """Returns the sampler's statistics by chain and draw. An export needs at least one site."""
    file = directory.with_name(f"{phase}.npz")
    flags = [f"--phase={phase}", "--stats", f"--save={site}", f"--to={file}"]
    subprocess.run([drey.path(), "export", directory, *flags], check=True, stdout=subprocess.DEVNULL)
    with np.load(file) as arrays:
        return dict(arrays)


def chain_gradients(drey: Drey, directory: Path, run: Result, site: str) -> Result:
    """Returns each chain's gradients in warmup and in sampling, and those of the lockstep warmup that all share.

    Unless the warmup was saved, a chain's gradients in it are an estimate.
    """
    sampling, counts, chains = statistics(drey, directory, "sampling", site), run["counts"], run["settings"]["chains"]
    steps, warmup = sampling["n_steps"].sum(axis=1), np.full(chains, counts["warmup_leapfrogs"] / chains)
    if run["settings"]["thin"] > 1:  # n_steps omits the transitions between draws
        steps = steps * counts["leapfrogs"] / steps.sum()
    if run["settings"]["save_warmup"]:
        warmup = statistics(drey, directory, "warmup", site)["n_steps"].sum(axis=1)
    elif "warmup_gradients" in sampling:  # the count includes the shared warmup; a chain adds its start and one step
        warmup = np.full(chains, 2.0)
    return {
        "shared_gradients": int(np.max(sampling.get("warmup_gradients", 0))),
        "warmup_gradients": warmup.tolist(),
        "sampling_gradients": steps.tolist(),
    }


def result_of(drey: Drey, output: str, directory: Path) -> Result:
    """Returns the diagnostics, means, sds and gradients of a run that printed this output."""
    *fits, last_line = output.splitlines()
    summary, run = json.loads(last_line), json.loads((directory / "run.json").read_text())
    varying = {name: p for name, p in summary["parameters"].items() if p["sd"]}
    sites = [site for site in run["schema"]["sites"] if site["kind"] in ("latent", "auxiliary")]
    sizes = {site["name"]: math.prod(site["shape"]) for site in sites}
    return chain_gradients(drey, directory, run, min(sizes, key=sizes.__getitem__)) | {
        "ess": min((p[key] for p in varying.values() for key in ("ess_bulk", "ess_tail") if p[key]), default=0),
        "r_hat": max((p["r_hat"] or math.inf for p in varying.values()), default=math.inf),
        "warnings": summary["warnings"],
        "divergences": summary["divergences"],
        "chains": summary["chains"],
        "draws": summary["draws"],
        "stopped": summary["draws"] < run["settings"]["draws"],
        "kernel": run["settings"]["kernel"],
        "size": sum(sizes.values()),
        "moments": {name: (p["mean"], p["sd"]) for name, p in varying.items()},
        "has_map": any(file["role"] == "map" for file in run["files"]),
        "map_gradients": sum(int(line.removeprefix(MAP_FIT)) for line in fits),
    }


def sample(drey: Drey, name: str, flags: Sequence[str]) -> Result:
    """Returns a local run's result and CPU seconds."""

    def measure() -> Result:
        words = command(drey, name)
        with tempfile.TemporaryDirectory(dir=OUT) as scratch:
            directory = Path(scratch, "run")
            try:
                usage = process.run([*words, *flags, "--out", directory], LIMIT)
            except process.OverLimit:
                return {"problem": f"over {LIMIT} s"}
            except subprocess.CalledProcessError:  # drey has said why
                raise RunFailed from None
            return result_of(drey, usage.output.strip(), directory) | {"seconds": usage.seconds}

    try:
        return cached(drey, [name, *flags], measure)
    except RunFailed:  # not cached, so that the next benchmark tries again
        return {"problem": "failed"}


def baseline_run(baseline: Drey, name: str, seed: str) -> Result:
    """Returns the baseline's default run, with the warmup of each chain.

    There --save-warmup rules out a transport map. With a map, warmup is short and alike for all chains. Without one,
    the flag leaves the draws as they are.
    """
    default = sample(baseline, name, [seed])
    if "problem" in default or default["has_map"]:
        return default
    return sample(baseline, name, [seed, "--save-warmup"]) | {"map_gradients": default["map_gradients"]}


def converged(result: Result) -> bool:
    if "problem" in result:
        return False
    if result.get("stopped"):  # by drey's own verdict, which allows for the noise in the least of many ESS estimates
        return True
    return result["ess"] >= TARGET_ESS and result["r_hat"] < MAX_R_HAT


def needed_share(result: Result) -> float:
    """Returns the fraction of a run's draws that gives the target ESS; above 1 if the run was too short."""
    return TARGET_ESS / result["ess"]


def baseline_gradients(result: Result) -> float:
    """Returns the sequential gradients of a run of fixed length, had it stopped at the target ESS.

    That ignores waiting at barriers, and that R-hat may need more draws. Both flatter the baseline.
    """
    if "problem" in result or result["r_hat"] > MAX_R_HAT_FOR_ESS:
        return math.inf
    chains = np.add(result["warmup_gradients"], np.multiply(result["sampling_gradients"], needed_share(result)))
    return result["map_gradients"] + float(chains.max())


def sequential_gradients(result: Result, cores: int) -> float:
    """Returns the sequential gradients of a whole run. Chains take turns if there are fewer cores."""
    if "problem" in result:
        return math.inf
    per_chain = result["shared_gradients"] + max(result["warmup_gradients"]) + max(result["sampling_gradients"])
    return math.ceil(result["chains"] / cores) * per_chain


def errors(result: Result, reference: Result) -> tuple[float, float, float]:
    """Returns the root mean square and the largest error of the means, in sds, and the sd ratio furthest from 1."""
    exact = np.array(list(reference["moments"].values()))
    found = np.array([result["moments"].get(name, (math.inf, math.inf)) for name in reference["moments"]])
    z, ratio = np.abs(found[:, 0] - exact[:, 0]) / exact[:, 1], found[:, 1] / exact[:, 1]
    return float(np.sqrt(np.mean(z**2))), float(z.max()), float(ratio[np.abs(np.log(ratio)).argmax()])
