"""drey against the native samplers of libraries built on PyMC, and of Meridian. python/tests/libraries has the fits."""

import json
import os
import subprocess
from functools import partial
from pathlib import Path

from bench.runner import comparisons, executable, process
from bench.runner.cases import Model
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.runner.tool import Job, Sample, Tool
from bench.structured.posteriors import BENCH

PYTHON = BENCH.parent / "python"
CASES = ("bambi", "causalpy", "hssm", "lifetime_value", "meridian", "mmm_national", "mmm_regional", "state_space")


def run_script(drey: Path, job: Job, script: str, *arguments: str) -> None:
    """Runs a script of python/tests/libraries with $PYTHON, or else in the library's own environment."""
    name = job.case.name if job.case.name in ("causalpy", "meridian") else "libraries"
    python = os.environ.get("PYTHON") or subprocess.check_output(["sh", PYTHON / "environment.sh", name], text=True)
    variables = [f"PYTHONPATH={PYTHON}", f"DREY_BINARY={drey.resolve()}", "MPLBACKEND=Agg"]
    command = [python.strip(), PYTHON / "tests" / "libraries" / script, job.case.name, *arguments, job.scratch]
    process.run(["env", *variables, *command], job.limit)


def fit(drey: Path, job: Job) -> Sample:
    sampler = job.settings["sampler"]
    run_script(drey, job, "fit.py", sampler)
    found = json.loads((job.scratch / f"{job.case.name}.{sampler}.json").read_text())
    ess = int(min(parameter["ess"] for parameter in found["parameters"].values()))
    sampling = found.get("sample_seconds", found["fit_seconds"])  # Meridian doesn't call pymc.sample
    return Sample({"seconds": found["fit_seconds"], "sampling_seconds": sampling, "ess": ess}, None)


def gradient(drey: Path, job: Job) -> Sample:
    run_script(drey, job, "gradient.py")
    ours, theirs = json.loads((job.scratch / f"{job.case.name}.gradient").read_text())
    return Sample({"drey_microseconds": ours, "jax_microseconds": theirs}, None)


def tools(drey: Path) -> dict[str, Tool]:
    """The repository has the Python package and the libraries' versions, so its commit is part of the version."""

    def version() -> str:
        tree = subprocess.check_output(["git", "rev-parse", "--short", "HEAD:python"], text=True)
        return f"{executable.digest(drey)}+{tree.strip()}"

    return {"fit": Tool(version, partial(fit, drey)), "gradient": Tool(version, partial(gradient, drey))}


def measure(session: Session) -> None:
    for sampler in ("drey", "tfp") if session.case.name == "meridian" else ("drey", "nutpie", "numpyro"):
        session.run("fit", {"sampler": sampler})
    session.run("gradient", {})


SUITE = Suite(lambda: [Model(name, list) for name in CASES], measure, comparisons.libraries, limit=1800)
