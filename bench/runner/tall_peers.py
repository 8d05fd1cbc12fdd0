"""Runs the peers of the suites tall and tall-growth: point estimates, and the yardsticks in C of bench/tall."""

import hashlib
import json
import shutil
import subprocess
import sys
from functools import partial
from importlib import metadata
from pathlib import Path

import numpy as np
import pyarrow.csv
import pyarrow.parquet
from bench.runner import diagnostics, extended, process
from bench.runner.records import Result, converged
from bench.runner.tool import Job, Sample, Tool
from bench.structured.posteriors import BENCH, RSCRIPT, NotInstalled
from bench.structured.simulate import Array

SOURCES = BENCH / "tall"
C_FLAGS = ("-std=gnu23", "-O3", "-mavx2", "-ffp-contract=off", "-fno-math-errno")  # no fused multiply-add, like drey
LANES = 8  # the chains of sample.c


def package_version(package: str) -> str:
    try:
        return metadata.version(package)
    except metadata.PackageNotFoundError:
        raise NotInstalled(f"{package} is not installed") from None


def data_path(job: Job) -> str:
    return job.case.drey_arguments()[-1]


def point_estimate(package: str, job: Job) -> Sample:
    usage = process.run([sys.executable, "-m", "bench.tall.peers", package, data_path(job)], job.limit)
    estimates = json.loads(usage.output.splitlines()[-1])
    return Sample({"seconds": usage.seconds, "megabytes": usage.megabytes, **estimates}, None)


def rscript() -> str:
    found = shutil.which(RSCRIPT) or shutil.which("Rscript")
    if not found:
        raise NotInstalled(f"Rscript is neither at {RSCRIPT} nor in the PATH")
    return found


def mgcv_version() -> str:
    return subprocess.check_output([rscript(), "-e", 'cat(format(packageVersion("mgcv")))'], text=True)


def bam(job: Job) -> Sample:
    """Its time is that of the call alone, because R's start and its reading of CSV would take as long again."""
    file = job.scratch / "rows.csv"
    pyarrow.csv.write_csv(pyarrow.parquet.read_table(data_path(job)), file)
    usage = process.run([rscript(), SOURCES / "bam.R", job.case.drey_arguments()[0], file], job.limit)
    return Sample({"seconds": float(usage.output), "megabytes": usage.megabytes}, None)


def source_digest(program: str) -> str:
    files = [SOURCES / f"{program}.c", *sorted(SOURCES.glob("*.h"))]
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()[:12]


def yardstick(program: str, job: Job) -> list[str]:
    """Builds a program, and returns its command for the table that the settings describe."""
    if not shutil.which("cc"):
        raise NotInstalled("cc is not in the PATH")
    executable: Path = job.scratch / program
    subprocess.run(["cc", *C_FLAGS, SOURCES / f"{program}.c", "-lm", "-o", executable], check=True)
    return [str(executable), *(str(job.settings[name]) for name in ("model", "rows", "levels"))]


def c_pass(job: Job) -> Sample:
    usage = process.run(yardstick("pass", job), job.limit)
    return Sample({"gradient_ns": float(usage.output)}, None)


def c_sample(job: Job) -> Sample:
    """Reads the draws as they are made, until they have converged by the test that drey's get."""
    command = [*yardstick("sample", job), str(job.settings["steps"]), str(job.seed)]
    draws: list[Array] = []  # each [chain, parameter]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as child:
        try:
            for line in child.stdout or ():
                seconds, *values = map(float, line.split())
                if seconds > job.limit:
                    raise process.OverLimit
                draws.append(np.reshape(values, (-1, LANES)).T)
                if LANES * len(draws) % extended.STEP == 0:
                    chains = np.stack(draws, axis=1)
                    if converged(diagnostics.diagnose(chains)) or LANES * len(draws) >= extended.MAX_DRAWS:
                        return Sample({"seconds": seconds, "draws": len(draws)}, chains)
        finally:
            child.kill()
    raise subprocess.CalledProcessError(child.returncode, command)


def without_means(draws: Array) -> Result:
    """Diagnoses the draws of `sample`, whose rows are not drey's, so that their means are not compared."""
    return {name: value for name, value in diagnostics.diagnose(draws).items() if name != "means"}


TOOLS = {
    **{name: Tool(partial(package_version, name), partial(point_estimate, name)) for name in ("scipy", "gpboost")},
    "bam": Tool(mgcv_version, bam),
    "pass": Tool(partial(source_digest, "pass"), c_pass),
    "sample": Tool(partial(source_digest, "sample"), c_sample),
}
