"""The part `fit`: whole fits by drey on the engine, on wasm and with --engine auto, and by its peers."""

import json
import math
import signal
import time
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

import numpy as np
from bench.gpu import peers, runs, yardstick
from bench.gpu.records import Record, Status
from bench.gpu.session import FollowUp, Measurement, Preparation, Session, Task
from bench.runner import diagnostics, estimators
from bench.runner.records import converged
from bench.structured.simulate import Array
from bench.tall import simulate

TABLE = "mixed"  # a formula on Parquet files, which only drey fits
TABLE_ROWS = 10_000_000
MAIN_MODELS = ("tennis", "crossed", "logistic", "irt", "gp", "conjoint")
UNIT_MODELS = tuple(runs.GLOBAL_SITES)
OTHER_MODELS = ("schools", "sparse", "volatility", "hmm", "wide")

STOP = ["--stop-ess=400", "--stop-rhat=1.01"]  # the peers' rule, but for every parameter that is saved

# drey's tools, with their flags besides the engine.
DREY_TOOLS: dict[str, list[str]] = {
    "drey": [],
    "drey:stop": STOP,
    "drey:many": ["--chains=auto"],
    "auto": [],
    "wasm": [],
    "wasm:stop": STOP,
    "wasm:nuts": [*STOP, "--kernel=nuts"],
}

# The peers' settings. With XLA's loops in CUDA graphs a step of each large model was about as fast or faster.
PEER_SETTINGS: dict[str, Record] = {
    "f32": {"precision": "f32", "chains": 4, "warmup": 200},
    "f64": {"precision": "f64", "chains": 4, "warmup": 200},
    "many": {"precision": "f32", "chains": 16, "warmup": 200},
    "long": {"precision": "f64", "chains": 4, "warmup": 1000},
}
PEER_TOOLS = tuple(f"{library}:{name}" for name in PEER_SETTINGS for library in ("numpyro", "blackjax"))

# The peers on the machine's cores, whatever the engine. nutpie has its default warmup, and computes in f64 only.
CORE_SETTINGS: dict[str, Record] = {
    "numpyro:cores": {"precision": "f32", "chains": 4, "warmup": 200, "threads": True},
    "numpyro:cores64": {"precision": "f64", "chains": 4, "warmup": 200, "threads": True},
    "nutpie:cores": {"precision": "f64", "chains": 4, "warmup": 400, "threads": True},
}
MOST_PEER_DRAWS = 10_000
TINY_LENGTH = 100  # of warmup, and of the draws


class Fit(NamedTuple):
    model: str
    tool: str
    cache: str  # of compiled programs. A warm fit follows the cold one that fills its cache
    seed: int

    def cache_directory(self, session: Session) -> Path:
        return session.scratch / "caches" / f"{self.model}-{self.tool}-{self.seed}"


def diagnose(draws: Array) -> Record:
    """Diagnoses draws [chain, draw, parameter]. `ess` is the least bulk or tail ESS, which convergence needs."""
    result = diagnostics.diagnose(draws)
    if "problem" in result:
        return result | {"converged": False}
    bulk = estimators.rank_normalised(estimators.split(np.moveaxis(draws, 2, 0).astype(float)))
    return result | {"ess_bulk": int(estimators.ess(bulk).min()), "converged": converged(result)}


def model_arguments(task: Task, name: str) -> list[object]:
    """Returns the arguments of drey run that name a model and its data, which it writes if no other case has."""
    if name != TABLE:
        return [runs.program_file(task, name)]
    size = runs.model_size(task)
    model = simulate.MODELS[name]
    model = model._replace(levels=round(size * model.levels))
    table = task.session.shared_file(name, partial(simulate.write, model, round(size * TABLE_ROWS)))
    return [model.formula, f"--family={model.family}", "--data", table]


def prepare_drey(fit: Fit, task: Task) -> Measurement:
    engine = task.options.engine if fit.tool.startswith("drey") else fit.tool.partition(":")[0]
    directory = task.directory / "run"
    cache = fit.cache_directory(task.session)
    flags = [*DREY_TOOLS[fit.tool], *task.options.drey_flags]
    if STOP[0] in flags and fit.model in UNIT_MODELS:
        flags.append("--save=" + ",".join(runs.GLOBAL_SITES[fit.model]))
    task.facts |= fit._asdict() | {"limit_seconds": task.options.limit, "flags": flags, "size": runs.model_size(task)}
    lengths = [f"--warmup={TINY_LENGTH}", f"--draws={TINY_LENGTH}"] if task.options.tiny else []
    command = ["run", *model_arguments(task, fit.model), f"--engine={engine}", f"--seed={fit.seed}", *lengths, *flags]
    command += ["--json", "--progress=json", "--out", directory]

    def measure() -> FollowUp | None:
        if fit.cache == "warm" and not cache.exists():
            task.status = Status.NOT_STARTED
            task.facts["problem"] = "no cold fit has filled the cache"
            return None
        began = time.monotonic()
        task.deadline = began + task.options.limit
        output = task.drey(*command, environment={"DREY_XLA_PROGRAMS": str(cache)}).finish()
        task.facts["wall_seconds"] = time.monotonic() - began
        summary = json.loads(output)
        task.facts |= runs.summary_facts(summary) | {"engine": summary["engine"]}
        run = runs.description(directory, summary["engine"] if engine == "auto" else engine)
        task.facts["step_precision"] = run["settings"].get("step_precision")
        task.facts["choices"] = {choice["topic"]: choice["reason"] for choice in run["plan"]["choices"]}
        return lambda: task.facts.update(diagnose(runs.monitored(task, directory, fit.model)))

    return measure


def prepare_peer(fit: Fit, best: dict[tuple[str, int, bool], float], task: Task) -> Measurement:
    """Leaves a process waiting with its data. `best` has the peers' least converged time for each contest."""
    library, name = fit.tool.split(":")
    settings = (CORE_SETTINGS.get(fit.tool) or PEER_SETTINGS[name]) | {"size": runs.model_size(task)}
    settings |= {"most_draws": MOST_PEER_DRAWS}
    if task.options.tiny:
        settings |= {"warmup": TINY_LENGTH, "most_draws": TINY_LENGTH}
    contest = (fit.model, fit.seed, fit.tool in CORE_SETTINGS)
    limit = min(task.options.limit, best.get(contest, math.inf))  # a slower setting is of no interest
    task.facts |= fit._asdict() | settings | {"limit_seconds": limit}
    options = settings | {"seed": fit.seed, "limit": limit}
    file = task.directory / "draws.npy"
    environment = peers.environment(task, library + peers.GRAPHS) | {"XLA_PYTHON_CLIENT_PREALLOCATE": "false"}
    if fit.tool in CORE_SETTINGS:
        environment = {"JAX_PLATFORMS": "cpu"}
    child = task.python("fit_peers", library, fit.model, file, json.dumps(options), environment=environment)
    child.wait_for(lambda: "ready" in child.output())

    def measure() -> None:
        child.close_input()
        last_line = child.finish(allowed=(0, -signal.SIGALRM)).splitlines()[-1]
        if child.process.returncode:
            task.status = Status.LIMIT
            task.facts["reached"] = json.loads(last_line) if last_line != "ready" else None
            return
        task.facts |= json.loads(last_line) | diagnose(np.load(file))
        if task.facts["converged"]:
            best[contest] = task.facts["wall_seconds"]

    return measure


def rounds(seeds: int) -> Iterator[Sequence[Fit]]:
    """Yields the fits that are prepared together, the most important first."""
    for models in ((TABLE, *MAIN_MODELS), UNIT_MODELS, OTHER_MODELS):
        for tool in [*DREY_TOOLS, *PEER_TOOLS, *(CORE_SETTINGS if models == UNIT_MODELS else ())]:
            fitted = [model for model in models if tool in DREY_TOOLS or model != TABLE]
            for seed in range(1, seeds + 1):
                yield [Fit(model, tool, "cold", seed) for model in fitted]
        yield [Fit(model, "drey", "warm", 1) for model in models]


def measure(session: Session) -> None:
    best: dict[tuple[str, int, bool], float] = {}
    cases: dict[str, Preparation] = {yardstick.CASE: yardstick.prepare}  # compiled beside the first round's exports
    for fits in rounds(session.options.seeds):
        for fit in fits:
            preparation = partial(prepare_drey, fit) if fit.tool in DREY_TOOLS else partial(prepare_peer, fit, best)
            cases["/".join(map(str, fit))] = preparation
        session.run_in_turn(cases)
        cases = {}
