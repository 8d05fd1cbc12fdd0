"""Runs an executable of drey. Its time is that of the whole process: compilation, checks and summary included."""

import hashlib
import json
import math
import subprocess
import tempfile
from pathlib import Path

import numpy as np
from bench.runner import diagnostics, process
from bench.runner.records import BenchError, Result
from bench.runner.tool import Job, Sample, Tool
from bench.structured.posteriors import BENCH, OUT, installed
from bench.structured.simulate import Array

MAP_FIT = "gradients of the map's fit: "


def print_map_gradients(source: Path) -> None:
    """A run doesn't record the gradients of a transport map's fit, so this makes 6c5d99cf print them."""
    file, line = source / "internal/sampler/laplace/fit.go", "refusal := fit(d, run, s, targetAccept)\n"
    file.write_text(file.read_text().replace(line, f'{line}fmt.Printf("{MAP_FIT}%d\\n", d.count)\n'))


def built(commit: str) -> Path:
    """Builds drey at a commit of this repository, once."""
    found = subprocess.run(["git", "rev-parse", "-q", "--verify", f"{commit}^{{commit}}"], stdout=subprocess.PIPE)
    if found.returncode:
        raise BenchError(f"--earlier: {commit} is neither a file nor a commit")
    binary = OUT / f"drey-{found.stdout.decode()[:8]}"
    if not binary.exists():
        with tempfile.TemporaryDirectory() as source:
            archive = subprocess.check_output(["git", "archive", commit], cwd=BENCH.parent)
            subprocess.run(["tar", "-x"], input=archive, cwd=source, check=True)
            if binary.name == "drey-6c5d99cf":
                print_map_gradients(Path(source))
            subprocess.run(["go", "build", "-o", binary, "./cmd/drey"], cwd=source, check=True)
    return binary


def digest(path: Path) -> str:
    """Identifies an executable. Its version number would not tell two builds apart."""
    return hashlib.sha256(installed(path).read_bytes()).hexdigest()[:12]


def model_arguments(job: Job) -> list[str]:
    """Each setting is a flag of drey run."""
    flags = [f"--{name}" if value is True else f"--{name}={value}" for name, value in job.settings.items()]
    return [*job.case.drey_arguments(), *flags, f"--seed={job.seed}"]


def run_arguments(job: Job) -> list[str]:
    """The default engine would depend on whether XLA is installed."""
    return ["run", *model_arguments(job), "--engine=wasm", "--json", "--quiet", "--out", str(job.scratch / "run")]


def export(drey: Path, directory: Path, *flags: str) -> Path:
    file = directory.with_name("export.npz")
    file.unlink(missing_ok=True)
    subprocess.run([drey, "export", directory, *flags, f"--to={file}"], check=True, stdout=subprocess.DEVNULL)
    return file


def gradients(drey: Path, directory: Path, run: Result) -> Result:
    """Returns the most gradients that a chain needed in warmup, with those that all share, and in sampling."""
    settings, counts = run["settings"], run["counts"]
    sites = [site for site in run["schema"]["sites"] if site["kind"] in ("latent", "auxiliary")]
    smallest = min(sites, key=lambda site: math.prod(site["shape"]))["name"]  # an export needs one site

    def statistics(phase: str) -> dict[str, Array]:
        with np.load(export(drey, directory, f"--phase={phase}", "--stats", f"--save={smallest}")) as arrays:
            return dict(arrays)

    sampling = statistics("sampling")
    steps = sampling["n_steps"].sum(axis=1)
    if settings["thin"] > 1:  # n_steps omits the transitions between draws
        steps = steps * counts["leapfrogs"] / steps.sum()
    if settings["save_warmup"]:
        warmup = statistics("warmup")["n_steps"].sum(axis=1).max()
    elif settings["kernel"] == "split":  # whose chains all make about as many steps
        warmup = counts["warmup_leapfrogs"] / settings["chains"]
    else:  # after the lockstep warmup, a chain adds its start and one step
        warmup = sampling["warmup_gradients"].max() + 2
    return {"warmup_gradients": int(warmup), "sampling_gradients": int(steps.max())}


def finished(drey: Path, job: Job, output: str, facts: Result) -> Sample:
    """Reads the run that printed this summary."""
    while output.startswith(MAP_FIT):
        count, _, output = output.removeprefix(MAP_FIT).partition("\n")
        facts["map_gradients"] = facts.get("map_gradients", 0) + int(count)
    directory, summary = job.scratch / "run", json.loads(output)
    run = json.loads((directory / "run.json").read_text())
    facts |= {"divergences": summary["divergences"], "warnings": len(summary["warnings"])}
    facts["kernel"] = run["settings"]["kernel"]
    if "stop-ess" in job.settings or job.settings.get("chains") == "auto":
        facts["stopped"] = summary["draws"] < run["settings"]["draws"]
    if run["settings"]["save_warmup"] or facts["kernel"] in ("lockstep", "split"):
        facts |= gradients(drey, directory, run) | {"chains": summary["chains"]}
    with np.load(export(drey, directory)) as sites:
        return Sample(facts, diagnostics.select(job.case.measured(sites)))


def tool(drey: Path) -> Tool:
    def sample(job: Job) -> Sample:
        usage = process.run([drey, *run_arguments(job)], job.limit)
        return finished(drey, job, usage.output, {"seconds": usage.seconds, "megabytes": usage.megabytes})

    return Tool(lambda: digest(drey), sample)
