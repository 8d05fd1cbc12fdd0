"""The tools that time one gradient, within 0.2 of the unconstrained origin. Their `seconds` are per gradient."""

import json
import subprocess
import sys
from functools import partial
from importlib.metadata import version
from pathlib import Path

from bench.gradients import simulated
from bench.runner import executable, peers, process
from bench.runner.gradient_tables import SUFFIX
from bench.runner.tool import Job, Sample, Tool

STEP_SIZE = 2**-40  # so that a trajectory stays at its start
LEAST_SECONDS = 0.5  # of a timed trajectory


def drey(timer: Path, job: Job) -> Sample:
    command = ["env", f"GOMAXPROCS={job.settings['cores']}", timer, *peers.stan_files(job)]
    return Sample(json.loads(process.run(command, job.limit).output), None)


def from_python(peer: str, job: Job) -> Sample:
    usage = process.run([sys.executable, "-m", "bench.gradients.peers", peer, *peers.stan_files(job)], job.limit)
    return Sample({"seconds": float(usage.output.split()[-1])}, None)


def loops(job: Job) -> Sample:
    program, data = peers.stan_files(job)
    binary = job.scratch / "loops"
    flags = ["-std=gnu23", "-O3", "-mavx2", "-ffp-contract=off"]  # drey has no fused multiply-add either
    subprocess.run(["cc", *flags, "-o", binary, simulated.HERE / "loops.c", "-lm"], check=True)
    sizes = [value for value in json.loads(Path(data).read_text()).values() if isinstance(value, int)]
    usage = process.run([binary, Path(program).stem, *sizes], job.limit)
    return Sample({"seconds": float(usage.output.split()[0])}, None)


def cmdstan(job: Job) -> Sample:
    """Takes the difference between a long and a short trajectory of static HMC."""
    program, data = peers.stan_files(job)
    binary = peers.compiled(Path(program))

    def seconds(steps: int) -> float:
        command = [binary, "sample", "num_warmup=0", "num_samples=1", "adapt", "engaged=0", "algorithm=hmc"]
        command += ["engine=static", f"int_time={(steps + 0.5) * STEP_SIZE}", f"stepsize={STEP_SIZE}", "metric=unit_e"]
        command += ["init=0.2", "data", f"file={data}", "random", f"seed={job.seed}"]
        return process.run([*command, "output", f"file={job.scratch / 'draw.csv'}"], job.limit).seconds

    start = seconds(1)
    steps = 4
    while (extra := seconds(1 + steps) - start) < max(LEAST_SECONDS, 4 * start):
        steps *= 4
    return Sample({"seconds": extra / steps}, None)


def tools(timer: Path) -> dict[str, Tool]:
    by_name = {
        "drey": Tool(partial(executable.digest, timer), partial(drey, timer)),
        "stanli": Tool(partial(version, "stanli"), partial(from_python, "stanli")),
        "LAPACK": Tool(lambda: f"of SciPy {version('scipy')}", partial(from_python, "LAPACK")),
        "C": Tool(lambda: subprocess.check_output(["cc", "-dumpversion"], text=True).strip(), loops),
        "CmdStan": Tool(peers.cmdstan_version, cmdstan),
    }
    return {name + SUFFIX: tool for name, tool in by_name.items()}
