"""The part `fit`: whole fits with the defaults, by drey on the engine and on wasm, by NumPyro and by BlackJAX."""

import json
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import numpy as np
from bench.gpu import peers, runs
from bench.gpu.records import Record, Status
from bench.gpu.session import Session, Task
from bench.runner import diagnostics, estimators
from bench.runner.records import converged
from bench.structured.simulate import Array

MAIN_MODELS = ("tennis", "crossed", "logistic", "irt")
OTHER_MODELS = ("schools", "sparse", "conjoint", "volatility", "hmm", "wide", "gp")

LENGTHS = {"chains": 4, "warmup": 1000, "draws": 1000}  # drey's defaults; the peers have none
TINY_LENGTHS = {"chains": 4, "warmup": 100, "draws": 100}

# Tools with the state of their cache of compiled programs. A warm fit follows the cold one that fills its cache.
FIRST = (("drey", "cold"), ("drey", "warm"), ("wasm", "cold"), ("numpyro", "cold"), ("blackjax", "cold"))
WARM_PEERS = (("numpyro", "warm"), ("blackjax", "warm"))
WITH_GRAPHS = tuple((tool + peers.GRAPHS, cache) for tool in ("numpyro", "blackjax") for cache in ("cold", "warm"))

# Models and tools, the most important first.
ROUNDS = (
    (MAIN_MODELS[:1], FIRST + WARM_PEERS),
    (MAIN_MODELS[1:], FIRST),
    (MAIN_MODELS[1:], WARM_PEERS),
    (MAIN_MODELS, WITH_GRAPHS),
    (OTHER_MODELS, FIRST + WARM_PEERS + WITH_GRAPHS),
)


class Fit(NamedTuple):
    model: str
    tool: str
    cache: str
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


def run_drey(fit: Fit, task: Task) -> Array:
    engine = task.options.engine if fit.tool == "drey" else "wasm"
    directory = task.directory / "run"
    lengths = [f"--{name}={count}" for name, count in TINY_LENGTHS.items()] if task.options.tiny else []
    flags = [f"--engine={engine}", f"--seed={fit.seed}", *lengths, "--json", "--progress=json", "--out", directory]
    command = ["run", runs.program_file(task, fit.model), *flags, *task.options.drey_flags]
    began = time.monotonic()
    output = task.drey(*command, environment={"DREY_XLA_PROGRAMS": str(fit.cache_directory(task.session))}).finish()
    task.facts["wall_seconds"] = time.monotonic() - began
    task.deadline = task.session.deadline  # the limit doesn't cover reading the draws
    task.facts |= runs.summary_facts(json.loads(output))
    runs.description(directory, engine)
    return runs.monitored(task, directory)


def run_peer(fit: Fit, task: Task) -> Array:
    file = task.directory / "draws.npy"
    lengths = TINY_LENGTHS if task.options.tiny else LENGTHS
    options = lengths | {"seed": fit.seed, "size": runs.model_size(task)}
    environment = peers.environment(task, fit.tool) | {
        "JAX_COMPILATION_CACHE_DIR": str(fit.cache_directory(task.session)),
        "JAX_PERSISTENT_CACHE_MIN_COMPILE_TIME_SECS": "0",
    }
    library = fit.tool.removesuffix(peers.GRAPHS)
    output = task.python("fit_peers", library, fit.model, file, json.dumps(options), environment=environment).finish()
    task.facts |= lengths | {"precision": "f64"} | json.loads(output.splitlines()[-1])
    return np.load(file)


def prepare(fit: Fit, finished: set[Fit], task: Task) -> Callable[[], None]:
    """Exports the model if the tool needs that. The measurement adds the fit to `finished` if it ends in time."""
    task.facts |= fit._asdict() | {"limit_seconds": task.options.limit}
    is_drey = fit.tool in ("drey", "wasm")
    if is_drey:
        runs.program_file(task, fit.model)

    def measure() -> None:
        if fit.cache == "warm" and fit._replace(cache="cold") not in finished:
            task.status = Status.NOT_STARTED
            task.facts["problem"] = "no cold fit has filled the cache"
            return
        task.deadline = time.monotonic() + task.options.limit
        draws = run_drey(fit, task) if is_drey else run_peer(fit, task)
        task.facts |= diagnose(draws)
        finished.add(fit)

    return measure


def measure(session: Session) -> None:
    finished: set[Fit] = set()
    for models, tools in ROUNDS:
        seeds = range(1, session.options.seeds + 1)
        fits = [Fit(model, tool, cache, seed) for seed in seeds for model in models for tool, cache in tools]
        session.run_in_turn({"/".join(map(str, fit)): partial(prepare, fit, finished) for fit in fits})
