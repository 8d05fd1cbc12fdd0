"""Reads drey's runs, and exports the models that it samples."""

import json
from pathlib import Path

import numpy as np
from bench.gpu.children import Failure
from bench.gpu.records import Record
from bench.gpu.session import Task
from bench.runner import diagnostics
from bench.structured.simulate import Array

INTERRUPTED = 130  # the exit status after SIGINT
TINY_SIZE = 0.002  # of the models, with --tiny: 2,000 rows instead of a million

# The most that one of the runs that share the GPU may take. They allocate on demand, and need far less.
SHARED_GPU = "--gpu-memory=0.1"


# The identified global parameters of the models in unit_models.py. Only they are diagnosed.
GLOBAL_SITES = {
    "irt_2pl": ("mu_b", "sigma_a", "sigma_b"),
    "gene_counts": ("mu", "sd_base", "sd_lfc", "sd_disp", "d0", "d1"),
    "conjoint_mnl": ("mu", "tau", "L"),
    "dynamic_skill": ("advantage", "sd_start", "sd_step"),
    "matrix_factorisation": ("mu", "sd_noise", "sd_user", "sd_item", "sd_factor"),
    "geo_mmm": ("decay", "half", "slope", "log_beta", "eta", "gamma", "sigma"),
}


def model_size(task: Task) -> float:
    return TINY_SIZE if task.options.tiny else task.options.size


def program_file(task: Task, model: str) -> Path:
    """Returns the program file of one of models.py."""

    def export(file: Path) -> None:
        task.python("models", model, file, f"--size={model_size(task)}").finish()

    return task.session.shared_file(model + ".drey", export)


def description(directory: Path, engine: str) -> Record:
    """Returns a run's run.json. It raises Failure if another engine made any of the draws."""
    run: Record = json.loads((directory / "run.json").read_text())
    if run["settings"]["engine"] != engine or "made_by" in run:
        raise Failure(f"the run left {engine}: its engine is {run['settings']['engine']}, after {run.get('made_by')}")
    return run


def summary_facts(summary: Record) -> Record:
    """Selects what a record keeps of the JSON of drey run."""
    kept = ("kernel", "precision", "chains", "draws", "seed", "divergences", "leapfrogs", "seconds", "device")
    facts = {key: summary[key] for key in kept if key in summary}
    facts["plan"] = (summary.get("plan") or {}).get("summary")
    facts["warnings"] = [warning["kind"] for warning in summary["warnings"]]
    return facts


def sites(task: Task, run: object, *flags: str) -> dict[str, Array]:
    """Returns the draws of a run's sites, each [chain, draw, ...]."""
    file = task.directory / "export.npz"
    task.drey("export", run, "--to", file, *flags).finish()
    with np.load(file) as arrays:
        draws = dict(arrays)
    file.unlink()
    return draws


def monitored(task: Task, run: Path, model: str = "") -> Array:
    """Returns the draws [chain, draw, parameter] of the parameters that the runner's suites also diagnose."""
    return select(sites(task, run), model)


def select(draws: dict[str, Array], model: str) -> Array:
    """Returns those parameters of a model's sites."""
    return diagnostics.select(diagnostics.varying({name: draws[name] for name in GLOBAL_SITES.get(model, draws)}))
