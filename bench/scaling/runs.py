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
from bench.structured.posteriors import write_whole
from bench.structured.results import MAX_R_HAT as MAX_R_HAT_FOR_ESS
from bench.structured.tables import TARGET_ESS

BASELINE = "6c5d99cf"  # the last commit before the lockstep warmup
MAX_R_HAT = 1.01
LIMIT = 120  # CPU seconds of any run
REFERENCE_FLAGS = ("--draws=4000", "--seed=1000")

Result: TypeAlias = dict[str, Any]  # if it has the key "problem", it may lack the others


class Drey(NamedTuple):
    label: str  # the directory of its cached results
    path: Callable[[], Path]  # called only if a result is missing


def identified(path: Path) -> Drey:
    return Drey(hashlib.sha256(path.read_bytes()).hexdigest()[:12], lambda: path)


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
    export = [drey.path(), "export", directory, f"--phase={phase}", "--stats", f"--save={site}", "--to", file]
    subprocess.run(export, check=True, stdout=subprocess.DEVNULL)
    with np.load(file) as arrays:
        return dict(arrays)


def summarised(output: str, directory: Path) -> Result:
    """Returns the diagnostics, means and sds of a run that printed this summary."""
    summary, run = json.loads(output), json.loads((directory / "run.json").read_text())
    varying = {name: p for name, p in summary["parameters"].items() if p["sd"]}
    sites = [site for site in run["schema"]["sites"] if site["kind"] in ("latent", "auxiliary")]
    return {
        "ess": min((p[key] for p in varying.values() for key in ("ess_bulk", "ess_tail") if p[key]), default=0),
        "r_hat": max((p["r_hat"] or math.inf for p in varying.values()), default=math.inf),
        "warnings": summary["warnings"],
        "divergences": summary["divergences"],
        "chains": summary["chains"],
        "draws": summary["draws"],
        "kernel": run["settings"]["kernel"],
        "size": sum(math.prod(site["shape"]) for site in sites),
        "site": min(sites, key=lambda site: math.prod(site["shape"]))["name"],
        "moments": {name: (p["mean"], p["sd"]) for name, p in varying.items()},
        "has_map": any(file["role"] == "transport" for file in run["files"]),
    }


def with_gradients(drey: Drey, result: Result, directory: Path) -> Result:
    """Adds each chain's gradients in warmup and in sampling, and those of the lockstep warmup that all share."""
    warmup, sampling = (statistics(drey, directory, phase, result["site"]) for phase in ("warmup", "sampling"))
    return result | {
        "shared_gradients": int(np.max(sampling.get("warmup_gradients", 0))),
        "warmup_gradients": warmup["n_steps"].sum(axis=1).tolist(),
        "sampling_gradients": sampling["n_steps"].sum(axis=1).tolist(),
    }


def sample(drey: Drey, name: str, flags: Sequence[str]) -> Result:
    """Returns a local run's result and CPU seconds. With --save-warmup among the flags, it counts the gradients."""

    def measure() -> Result:
        words = command(drey, name)
        with tempfile.TemporaryDirectory(dir=OUT) as scratch:
            directory = Path(scratch, "run")
            try:
                usage = process.run([*words, *flags, "--out", directory], LIMIT)
            except process.OverLimit:
                return {"problem": f"over {LIMIT} s"}
            result = summarised(usage.output, directory) | {"seconds": usage.seconds}
            return with_gradients(drey, result, directory) if "--save-warmup" in flags else result

    try:
        return cached(drey, [name, *flags], measure)
    except subprocess.CalledProcessError:  # drey has said why; the next benchmark tries again
        return {"problem": "failed"}


def converged(result: Result) -> bool:
    return "problem" not in result and result["ess"] >= TARGET_ESS and result["r_hat"] < MAX_R_HAT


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
    return float(chains.max())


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
