"""Measures CmdStan's NUTS on one model of stan/, from its text to the table of stansummary."""

import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

import datasets
import measure

BENCH = Path(__file__).resolve().parent.parent
ENVIRONMENT = BENCH / ".cmdstan"
CMDSTAN = ENVIRONMENT / "bin" / "cmdstan"
WORK = BENCH / "out" / "cmdstan"

Array = NDArray[Any]


def seconds_of(*command: object, limit: float | None = None) -> float:
    """Runs a command, and gives the seconds that it took."""
    seconds, _ = measure.seconds_of(lambda: subprocess.run([str(word) for word in command], check=True, stdout=sys.stderr, timeout=limit))
    return float(seconds)


def compiled(model: str) -> tuple[Path, float]:
    """The model's program, and the seconds that its compilation took. It is compiled once in a comparison, and each run counts that time."""
    program, took = WORK / model, WORK / f"{model}.seconds"
    if not took.exists():
        WORK.mkdir(parents=True, exist_ok=True)
        shutil.copy(BENCH / "peers" / "stan" / f"{model}.stan", WORK)
        took.write_text(str(seconds_of("micromamba", "run", "-p", ENVIRONMENT, "make", "-s", "-C", CMDSTAN, program)))
    return program, float(took.read_text())


def stan_data(data: dict[str, Array]) -> dict[str, object]:
    """The data as the programs of stan/ declare them: with their sizes, and groups from 1."""
    data = dict(data)
    if "floor" in data:
        data["X"] = data.pop("floor")[:, None]
    for name in data.keys() & {"county", "group"}:
        data[name] = data[name] + 1
    if np.all(data["y"] == np.round(data["y"])):
        data["y"] = data["y"].astype(np.int64)
    sizes = {"N": len(data["y"])} | ({"K": data["X"].shape[1]} if "X" in data else {})
    return {name: value.tolist() for name, value in data.items()} | sizes


def columns(files: list[Path]) -> dict[str, Array]:
    """The variables of CmdStan's files, each [chain, draw] or [chain, draw, element]."""
    tables = [[line for line in file.read_text().splitlines() if not line.startswith("#")] for file in files]
    header = tables[0][0].split(",")
    draws = np.stack([np.loadtxt(table[1:], delimiter=",") for table in tables])
    names = np.array([name.partition(".")[0] for name in header])
    return {str(name): draws[:, :, header.index(name)] if name in header else draws[:, :, names == name] for name in dict.fromkeys(names)}


def sample(program: Path, data: Path, args: argparse.Namespace, limit: float | None = None) -> tuple[list[Path], float]:
    """The files of all chains, which share one process, and the seconds from its start to the end of stansummary."""
    files = [WORK / f"draws_{chain + 1}.csv" for chain in range(args.chains)]
    metric = "dense_e" if args.metric == "dense" else "diag_e"
    seconds = seconds_of(
        program, "sample", f"num_samples={args.draws}", f"num_warmup={args.warmup}", f"num_chains={args.chains}", "algorithm=hmc", f"metric={metric}",
        "data", f"file={data}", "random", f"seed={args.seed}", "output", "file=" + ",".join(map(str, files)), "refresh=0",
        f"num_threads={len(os.sched_getaffinity(0))}", limit=limit,
    )  # fmt: skip
    return files, seconds + seconds_of(CMDSTAN / "bin" / "stansummary", *files)


def main() -> None:
    args = measure.arguments("CmdStan", ("parallel",), ("f64",), metrics=("diag", "dense"))
    program, compile_seconds = compiled(args.model)
    data = WORK / "data.json"
    data.write_text(json.dumps(stan_data(datasets.load(args.model))))
    files, seconds = sample(program, data, args)
    drawn = columns(files)
    run = (args.draws, int(drawn["n_leapfrog__"].sum()), int(drawn["divergent__"].sum()), seconds)
    own = {name: value for name, value in drawn.items() if not name.endswith(("__", "_base"))}
    version = (ENVIRONMENT / "installed").read_text().strip()
    measure.report("cmdstan", version, args, [run], compile_seconds=compile_seconds, seconds_total=compile_seconds + seconds, peak_rss_mb=None, **measure.posterior(own))


if __name__ == "__main__":
    main()
