"""Runs stanli, nutpie and CmdStan. Their times leave out compilation, and they compute no summary."""

import json
import shutil
import subprocess
import sys
from functools import partial
from importlib.metadata import version
from pathlib import Path

import numpy as np
from bench.runner import diagnostics, process
from bench.runner.tool import Job, Sample, Tool
from bench.structured.posteriors import CLIENTS, HERE, OUT, POSTERIORS, Sites, installed, write_stan_data

CHAINS = 4
SETUP_SECONDS = 600  # allowed for imports, compilation and saving, beyond the limit on sampling
CMDSTAN = CLIENTS / "r" / "bin" / "cmdstan"


def stan_files(job: Job) -> tuple[str, str]:
    """Returns the program and the data. A large posterior has a centred and a non-centred form."""
    if form := job.settings.get("form"):
        posterior = POSTERIORS[job.case.name]
        data = write_stan_data(f"{posterior.name}.{form}", posterior.stan_data(centred=form == "centred"))
        return str(HERE / "stan" / f"{posterior.program}.stan"), str(data)
    program, _, file = job.case.drey_arguments()
    return program, file


def timed_by_itself(module: str, arguments: list[object], job: Job, file: Path) -> dict[str, float]:
    command = [sys.executable, "-W", "ignore", "-m", f"{__package__}.{module}", *arguments, job.limit, file]
    usage = process.run(command, job.limit + SETUP_SECONDS)
    return json.loads(usage.output.splitlines()[-1]) | {"process_seconds": usage.seconds, "megabytes": usage.megabytes}


def stanli(job: Job) -> Sample:
    options = {"chains": CHAINS, "samples": job.settings["draws"], "seed": job.seed}
    options["metric"], file = job.settings["metric"] + "_e", job.scratch / "draws.npz"
    facts = timed_by_itself("stanli_run", [*stan_files(job), json.dumps(options)], job, file)
    with np.load(file) as sites:
        return Sample(facts, diagnostics.select(job.case.measured(sites)))


def nutpie(job: Job) -> Sample:
    job.case.drey_arguments()  # writes the data, or reports that R is missing
    options = {"chains": CHAINS, "draws": job.settings["draws"], "seed": job.seed}
    options["low_rank_modified_mass_matrix"], file = job.settings["metric"] == "low-rank", job.scratch / "draws.npy"
    facts = timed_by_itself("nutpie_run", [job.case.name, job.settings["form"], json.dumps(options)], job, file)
    return Sample(facts, np.load(file))


def compiled(source: Path) -> Path:
    """Compiles a program with CmdStan, unless it is up to date."""
    binary = OUT / "cmdstan" / source.stem
    copy = binary.with_suffix(".stan")
    if not (binary.exists() and copy.read_text() == source.read_text()):
        binary.parent.mkdir(parents=True, exist_ok=True)
        binary.unlink(missing_ok=True)
        shutil.copy(source, copy)
        make = ["make", "-s", "-C", str(CMDSTAN), "STANCFLAGS=--O1", "CPPFLAGS_OPTIM=-DSTAN_NO_RANGE_CHECKS"]
        make += ["PRECOMPILED_HEADERS=true", str(binary)]
        subprocess.run(["micromamba", "run", "-p", CLIENTS / "r", *make], check=True, stdout=sys.stderr)
    return binary


def read_stan_csv(files: list[Path]) -> Sites:
    """Reads one file for each chain. CmdStan writes arrays in column-major order, so the last column has the shape."""
    chains = []
    for file in files:
        with file.open() as lines:
            header = next(line for line in lines if not line.startswith("#")).strip().split(",")
            chains.append(np.loadtxt(lines, delimiter=","))
    draws, sites, start = np.stack(chains), {}, 0
    shapes = {name: [int(i) for i in indices] for name, *indices in (column.split(".") for column in header)}
    for name, shape in shapes.items():
        end = start + int(np.prod(shape))
        sites[name], start = draws[:, :, start:end].reshape(*draws.shape[:2], *shape, order="F"), end
    return sites


def cmdstan(job: Job) -> Sample:
    program, data = stan_files(job)
    files = [job.scratch / f"chain{chain}.csv" for chain in range(CHAINS)]
    command = [compiled(Path(program)), "sample", f"num_samples={job.settings['draws']}", f"num_chains={CHAINS}"]
    command += ["algorithm=hmc", f"metric={job.settings['metric']}_e", "data", f"file={data}"]
    command += ["random", f"seed={job.seed}", "output", "file=" + ",".join(map(str, files)), "refresh=0"]
    usage, sites = process.run(command, job.limit), read_stan_csv(files)
    facts = {"seconds": usage.seconds, "divergences": int(sites["divergent__"].sum()), "megabytes": usage.megabytes}
    return Sample(facts, diagnostics.select(job.case.measured(sites)))


def cmdstan_version() -> str:
    return installed(CMDSTAN / "makefile").read_text().partition("CMDSTAN_VERSION :=")[2].split()[0]


PEERS = {
    "stanli": Tool(partial(version, "stanli"), stanli),
    "nutpie": Tool(partial(version, "nutpie"), nutpie),
    "CmdStan": Tool(cmdstan_version, cmdstan),
}
