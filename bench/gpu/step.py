"""The part `step`: the time of a leapfrog step of all chains under NUTS, in drey and in NumPyro.

Both run in f64 with a diagonal mass matrix, and with so small a step size that every tree has its full depth.
"""

import json
import math
from collections.abc import Callable
from functools import partial
from itertools import product

from bench.gpu import peers, runs
from bench.gpu.records import Record
from bench.gpu.session import Preparation, Session, Task

STEP_SIZE = 1e-7
TREE_DEPTH = 5
STEPS_PER_DRAW = 2**TREE_DEPTH - 1

NUMPYRO_SECONDS = 0.5
# drey's time of sampling includes its first call and the upload of the data, so it is measured for longer.
DREY_SECONDS = 3.0
TINY_SHARE = 0.05  # of both, with --tiny
MAX_STORED_DRAWS = 500_000  # of all chains: summarising more would take longer than sampling them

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


def duration(task: Task, seconds: float) -> float:
    return seconds * TINY_SHARE if task.options.tiny else seconds


def prepare_numpyro(model: str, chains: int, tool: str, expected: list[float], task: Task) -> Callable[[], None]:
    """Leaves a process waiting with its compiled program. Its time for a step is appended to `expected`."""
    task.facts |= {"model": model, "chains": chains, "tool": tool, "precision": "f64"}
    environment = peers.environment(task, tool) | {"XLA_PYTHON_CLIENT_PREALLOCATE": "false"}
    arguments = [model, runs.model_size(task), chains, STEP_SIZE, TREE_DEPTH, duration(task, NUMPYRO_SECONDS)]
    child = task.python("step_numpyro", *arguments, environment=environment)
    child.wait_for(lambda: "ready" in child.output())

    def measure() -> None:
        child.close_input()
        task.facts |= json.loads(child.finish().splitlines()[-1])
        expected.append(task.facts["step_seconds"])

    return measure


def prepare_drey(model: str, chains: int, expected: list[float], task: Task) -> Callable[[], None]:
    """Makes a run of one draw. The measurement extends it, with the compiled programs from the cache."""
    task.facts |= {"model": model, "chains": chains, "tool": "drey"}
    directory = task.directory / "run"
    sampler = ["--kernel=nuts", "--metric=diag", f"--step-size={STEP_SIZE}", f"--max-tree-depth={TREE_DEPTH}"]
    lengths = [f"--chains={chains}", f"--batch={chains}", "--warmup=0", "--draws=1", f"--save={SAVED_SITES[model]}"]
    flags = [f"--engine={task.options.engine}", "--seed=1", "--json", "--quiet", *task.options.drey_flags]
    program = runs.program_file(task, model)
    first: Record = json.loads(task.drey("run", program, *sampler, *lengths, *flags, "--out", directory).finish())
    task.facts["compile_seconds"] = first["seconds"]["compile"]

    def measure() -> None:
        target = duration(task, DREY_SECONDS)
        most_draws = MAX_STORED_DRAWS // chains
        step_seconds = min(expected, default=first["seconds"]["sampling"] / STEPS_PER_DRAW)
        before = first
        while True:
            draws = min(most_draws, math.ceil(target / (step_seconds * STEPS_PER_DRAW)))
            after = json.loads(task.drey("extend", directory, f"--draws={draws}", "--json", "--quiet").finish())
            seconds = after["seconds"]["sampling"] - before["seconds"]["sampling"]
            steps = (after["leapfrogs"] - before["leapfrogs"]) / chains
            step_seconds = seconds / steps
            if seconds >= target / 2 or draws == most_draws:
                break
            before = after
        task.facts |= runs.summary_facts(after)
        task.facts |= {"step_seconds": step_seconds, "steps_per_draw": steps / draws, "timed_seconds": seconds}
        task.facts["batch"] = runs.description(directory, task.options.engine)["settings"]["batch"]

    return measure


def measure(session: Session) -> None:
    for combinations in ROUNDS:
        cases: dict[str, Preparation] = {}
        for model, chains in combinations:
            expected: list[float] = []  # NumPyro comes first, and its time sets the length of drey's run
            for tool in ("numpyro", "numpyro" + peers.GRAPHS):
                cases[f"{model}/{chains}/{tool}"] = partial(prepare_numpyro, model, chains, tool, expected)
            cases[f"{model}/{chains}/drey"] = partial(prepare_drey, model, chains, expected)
        session.run_in_turn(cases)
