"""The part `step`: the time of a leapfrog step of all chains under NUTS, in drey and in NumPyro.

Both run in f64 with a diagonal mass matrix, and with so small a step size that every tree has its full depth.
"""

import json
import signal
from collections.abc import Callable
from functools import partial
from itertools import product

from bench.gpu import peers, runs
from bench.gpu.children import Child
from bench.gpu.session import Preparation, Session, Task

STEP_SIZE = 1e-7
TREE_DEPTH = 5

NUMPYRO_SECONDS = 0.5
DREY_SECONDS = 3  # longer, because its time of sampling includes the first call
TINY_SECONDS = 1  # the least that --max-time takes
LEAST_STEPS = 10 * 2**TREE_DEPTH  # so that the unfinished draw at the end is less than a tenth of them
ENDLESS = 1_000_000  # draws

# drey stores one small site, since NumPyro stores none.
SAVED_SITES = {
    "tennis": "sd_player",
    "crossed": "sd_a",
    "irt": "mu",
    "logistic": "b",
    "schools": "mu",
    "sparse": "tau",
    "conjoint": "sd",
    "volatility": "step",
    "hmm": "sd",
    "wide": "tau",
    "network": "noise",
    "gp": "noise",
}

# Models and chains. The cases of a round are prepared together.
ROUNDS = [
    [*product(("tennis", "crossed", "irt", "logistic"), (8, 64)), *product(("schools", "sparse"), (1024, 64, 8))],
    [*product(("conjoint", "volatility", "hmm", "wide", "network"), (8, 64))],
    [("gp", 8)],
]


def prepare_numpyro(model: str, chains: int, tool: str, task: Task) -> Callable[[], None]:
    """Leaves a process waiting with its compiled program."""
    task.facts |= {"model": model, "chains": chains, "tool": tool, "precision": "f64"}
    environment = peers.environment(task, tool) | {"XLA_PYTHON_CLIENT_PREALLOCATE": "false"}
    arguments = [model, runs.model_size(task), chains, STEP_SIZE, TREE_DEPTH, NUMPYRO_SECONDS]
    child = task.python("step_numpyro", *arguments, environment=environment)
    child.wait_for(lambda: "ready" in child.output())

    def measure() -> None:
        child.close_input()
        task.facts |= json.loads(child.finish().splitlines()[-1])

    return measure


def has_drawn(child: Child) -> bool:
    """Reads the progress events of a run. Libraries write other lines among them."""
    lines = child.errors().split("\n")[:-1]
    return any(json.loads(line).get("share") for line in lines if line.startswith("{"))


def prepare_drey(model: str, chains: int, task: Task) -> Callable[[], None]:
    """Interrupts a run once it samples. The measurement extends it, with the compiled programs from the cache.

    The run has the default number of draws, because a shorter one would keep shorter blocks when it is extended.
    """
    task.facts |= {"model": model, "chains": chains, "tool": "drey"}
    directory = task.directory / "run"
    sampler = ["--kernel=nuts", "--metric=diag", f"--step-size={STEP_SIZE}", f"--max-tree-depth={TREE_DEPTH}"]
    pack = [f"--chains={chains}", f"--batch={chains}", "--warmup=0", f"--save={SAVED_SITES[model]}"]
    flags = [f"--engine={task.options.engine}", "--seed=1", "--progress=json", *task.options.drey_flags]
    child = task.drey("run", runs.program_file(task, model), *sampler, *pack, *flags, "--out", directory)
    child.wait_for(lambda: child.process.poll() is not None or has_drawn(child))
    child.process.send_signal(signal.SIGINT)
    child.finish(allowed=(0, runs.INTERRUPTED))
    prepared = runs.description(directory, task.options.engine)
    task.facts |= {"compile_seconds": prepared["seconds"]["compile"], "batch": prepared["settings"]["batch"]}

    def measure() -> None:
        target = TINY_SECONDS if task.options.tiny else DREY_SECONDS
        limit = target
        after = prepared
        while True:
            before = after
            extension = [f"--draws={ENDLESS}", f"--max-time={limit}s", "--json", "--quiet"]
            summary = json.loads(task.drey("extend", directory, *extension).finish())
            after = runs.description(directory, task.options.engine)
            seconds = after["seconds"]["sampling"] - before["seconds"]["sampling"]
            steps = (after["counts"]["leapfrogs"] - before["counts"]["leapfrogs"]) / chains
            if seconds >= target / 2 and steps >= LEAST_STEPS:
                break
            limit *= 2  # loading the programs counts towards it
        task.facts |= runs.summary_facts(summary)
        task.facts |= {"step_seconds": seconds / steps, "timed_seconds": seconds, "timed_steps": steps}

    return measure


def measure(session: Session) -> None:
    for combinations in ROUNDS:
        cases: dict[str, Preparation] = {}
        for model, chains in combinations:
            cases[f"{model}/{chains}/drey"] = partial(prepare_drey, model, chains)
            for tool in ("numpyro", "numpyro" + peers.GRAPHS):
                cases[f"{model}/{chains}/{tool}"] = partial(prepare_numpyro, model, chains, tool)
        session.run_in_turn(cases)
