"""Runs each tool on a posterior."""

import json
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass, replace
from pathlib import Path

import numpy as np
from bench.structured import diagnostics, front_ends, holdout, process
from bench.structured.posteriors import BENCH, HERE, OUT, POSTERIORS, RSCRIPT, Sites, installed, write_stan_data
from bench.structured.results import Case, Result
from bench.structured.simulate import Array

BASELINE = "2abb160"  # the last commit before the work on structured posteriors
PREVIOUS = "6c5d99cf"  # the last commit before the work on the case studies
PEERS = {"cmdstan": 1000, "nutpie": 400}  # with their default warmup
PARAMETERISATIONS = ("centred", "non-centred")
TOOLS = ("drey", BASELINE, PREVIOUS, *PEERS, "lmer", *front_ends.FRONT_ENDS)
CMDSTAN_ENVIRONMENT = BENCH / ".cmdstan"

# It prints the CPU seconds of the fit alone, without starting R and loading lme4.
LMER = (
    "suppressMessages(library(lme4));"
    "cat(sum(system.time(lmer(y ~ service + (1 | s) + (1 | d), InstEval))[1:2]))"
)


@dataclass(frozen=True)
class Settings:
    drey: Path
    older: dict[str, Path | None]  # drey at BASELINE and PREVIOUS; None builds it
    chains: int
    draws: int
    peer_warmup: int | None  # None is each peer's default
    limit: int  # CPU seconds of a run
    seed: int


def measure(case: Case, settings: Settings) -> Result:
    OUT.mkdir(parents=True, exist_ok=True)
    tool = {"cmdstan": with_cmdstan, "nutpie": with_nutpie, "lmer": with_lmer}.get(case.tool, with_drey)
    with tempfile.TemporaryDirectory(dir=OUT) as scratch:
        try:
            return tool(case, settings, Path(scratch))
        except process.OverLimit:
            return Result(problem=f"over {settings.limit} s")
        except diagnostics.Stuck:
            return Result(problem="stuck")


def result_of(usage: process.Usage, draws: Array, warmup: int, divergences: int) -> Result:
    length = f"{draws.shape[0]} × ({warmup} + {draws.shape[1]})"
    return Result("", length, usage.seconds, usage.megabytes, divergences, *diagnostics.diagnose(draws))


def binary_at(commit: str) -> Path:
    """Builds drey at a commit from the repository's history, once."""
    binary = OUT / f"drey-{commit}"
    if not binary.exists():
        with tempfile.TemporaryDirectory() as source:
            archive = subprocess.check_output(["git", "archive", commit], cwd=BENCH.parent)
            subprocess.run(["tar", "-x"], input=archive, cwd=source, check=True)
            subprocess.run(["go", "build", "-o", binary, "./cmd/drey"], cwd=source, check=True)
    return binary


def with_drey(case: Case, settings: Settings, scratch: Path) -> Result:
    posterior, is_front_end = holdout.ALL[case.posterior], case.tool in front_ends.FRONT_ENDS
    drey = (settings.older[case.tool] or binary_at(case.tool)) if case.tool in settings.older else settings.drey
    command = [drey, "run", *(front_ends.drey_arguments(case.tool) if is_front_end else posterior.drey_arguments())]
    command += [f"--chains={settings.chains}", f"--draws={settings.draws}", f"--seed={settings.seed}"]
    # The default engine would depend on whether XLA is installed.
    usage = process.run([*command, "--engine=wasm", "--quiet", "--out", scratch / "run"], settings.limit)
    subprocess.run([drey, "export", scratch / "run", "--to", scratch / "draws.npz"], check=True, stdout=sys.stderr)
    with np.load(scratch / "draws.npz") as sites:
        measured = front_ends.measured(case.tool, sites) if is_front_end else posterior.measured(sites)
    run = json.loads((scratch / "run" / "run.json").read_text())
    result = result_of(usage, diagnostics.select(measured), run["warmup"]["transitions"], run["counts"]["divergences"])
    return replace(result, kernel=run["settings"]["kernel"], marginals=diagnostics.marginals(measured))


def compiled(program: str) -> Path:
    """Compiles a program of stan/ with CmdStan, unless it is up to date."""
    installed(CMDSTAN_ENVIRONMENT / "installed")
    source, binary = HERE / "stan" / f"{program}.stan", OUT / "cmdstan" / program
    copy = binary.with_suffix(".stan")
    if not (binary.exists() and copy.read_text() == source.read_text()):
        binary.parent.mkdir(exist_ok=True)
        binary.unlink(missing_ok=True)
        shutil.copy(source, copy)
        make = ["make", "-s", "-C", str(CMDSTAN_ENVIRONMENT / "bin" / "cmdstan"), str(binary)]
        subprocess.run(["micromamba", "run", "-p", CMDSTAN_ENVIRONMENT, *make], check=True, stdout=sys.stderr)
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


def with_cmdstan(case: Case, settings: Settings, scratch: Path) -> Result:
    posterior, warmup = POSTERIORS[case.posterior], settings.peer_warmup or PEERS[case.tool]
    program = compiled(posterior.program)
    data = write_stan_data(str(case), posterior.stan_data(centred=case.parameterisation == "centred"))
    files = [scratch / f"chain{chain}.csv" for chain in range(settings.chains)]
    command = [program, "sample", f"num_warmup={warmup}", f"num_samples={settings.draws}", f"num_chains={len(files)}"]
    command += ["data", f"file={data}", "random", f"seed={settings.seed}"]
    usage = process.run([*command, "output", "file=" + ",".join(map(str, files)), "refresh=0"], settings.limit)
    sites = read_stan_csv(files)
    return result_of(usage, diagnostics.select(posterior.measured(sites)), warmup, int(sites["divergent__"].sum()))


def with_nutpie(case: Case, settings: Settings, scratch: Path) -> Result:
    warmup, file = settings.peer_warmup or PEERS[case.tool], scratch / "draws.npz"
    POSTERIORS[case.posterior].stan_data(centred=False)  # writes the data, or reports that R is missing
    options = json.dumps({"chains": settings.chains, "tune": warmup, "draws": settings.draws, "seed": settings.seed})
    command = [sys.executable, "-W", "ignore", "-m", f"{__package__}.nutpie_run"]
    usage = process.run([*command, case.posterior, case.parameterisation, options, file], settings.limit)
    usage = usage._replace(seconds=usage.seconds - float(usage.output.split()[-1]))
    with np.load(file) as saved:
        return result_of(usage, saved["draws"], warmup, int(saved["divergences"]))


def with_lmer(case: Case, settings: Settings, scratch: Path) -> Result:
    usage = process.run([installed(RSCRIPT), "-e", LMER], settings.limit)
    return Result(seconds=float(usage.output), megabytes=usage.megabytes)
