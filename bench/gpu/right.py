"""The part `right`: the engine samples the same posteriors as wasm, and reproduces its draws."""

import json
from collections.abc import Sequence
from dataclasses import dataclass, field

from bench.gpu import agreement, formulas, replay, runs
from bench.gpu.children import Failure
from bench.gpu.formulas import Formula
from bench.gpu.records import Record
from bench.gpu.session import Check, Session, Task
from bench.structured.simulate import Array

NOT_CONVERGED = 3  # the exit status of drey run --require-convergence

# How the plan's reason for each kind of transport map begins.
MAP_REASONS = {
    "multilevel": "a multilevel transport map",
    "regression": "a transport map",
    "block": "a block transport map",
}


@dataclass(frozen=True)
class Comparison:
    """One command, run on the engine and on wasm."""

    model: str | Formula  # a built-in model's name, or a formula
    flags: Sequence[str]
    settings: Record = field(default_factory=dict)  # that run.json must have
    map_kind: str | None = None  # the kind of transport map that the run must take
    verb: str = "run"

    def __call__(self, task: Task) -> None:
        draws = self.sample(task, task.options.engine, seed=1, facts=task.facts)
        # Independent chains need another seed. A fit keeps it, because the Monte Carlo error of its draws leaves
        # out the noise of its optimiser.
        reference = self.sample(task, "wasm", seed=1 if self.verb == "fit" else 2, facts={})
        agreement.check(draws, reference, task.facts)

    def sample(self, task: Task, engine: str, seed: int, facts: Record) -> Array:
        directory = task.directory / engine.replace(":", "-")
        model = [self.model] if isinstance(self.model, str) else self.model.arguments(task)
        flags = [f"--engine={engine}", f"--seed={seed}", runs.SHARED_GPU, "--json", "--quiet", "--out", directory]
        facts |= runs.summary_facts(json.loads(task.drey(self.verb, *model, *self.flags, *flags).finish()))
        run = runs.description(directory, engine)
        for key, wanted in self.settings.items():
            if run["settings"].get(key) != wanted:
                raise Failure(f"on {engine}, {key} is {run['settings'].get(key)!r} instead of {wanted!r}")
        if self.map_kind:
            reason = next(choice["reason"] for choice in run["plan"]["choices"] if choice["topic"] == "map")
            if not reason.startswith(MAP_REASONS[self.map_kind]):
                raise Failure(f"on {engine}, the run took no {self.map_kind} map: {reason}")
        return runs.monitored(task, directory)


# Chains cost a GPU little, and iterations much.
LENGTH = ("--chains=16", "--warmup=300", "--draws=300")
FEW_CHAINS = ("--chains=8", "--draws=200")
ROWS = formulas.regression(20_000)

# A kernel samples eight schools with LENGTH, unless it needs another model, or other flags to mix or be quick.
KERNEL_MODELS: dict[str, str | Formula] = {
    "hmcecs": ROWS,
    "surrogate": ROWS,
    "mixedhmc": "toy-mixture",
    "elliptical": formulas.regression(50),
}
NORMAL_PRIORS = [f"--prior={name} ~ Normal(0, 1)" for name in ("Intercept", "x", "w")]
JITTERED = (*LENGTH, "--trajectory-length=2", "--trajectory-jitter=0.5")
KERNEL_FLAGS = {
    "hmc": JITTERED,
    "mixedhmc": JITTERED,
    "mala": (*LENGTH, "--thin=10"),
    "barker": (*LENGTH, "--thin=10"),
    "elliptical": (*LENGTH, "--thin=3", *NORMAL_PRIORS),
    "sa": (*LENGTH, "--thin=3"),
    "tempering": (*LENGTH, "--replicas=4"),
    "smc": (*LENGTH, "--population=200"),
    "lockstep": ("--chains=16", "--draws=300"),
    "hmcecs": FEW_CHAINS,
    "surrogate": FEW_CHAINS,
}


def kernel_comparison(kernel: str) -> Comparison:
    flags = [f"--kernel={kernel}", *KERNEL_FLAGS.get(kernel, LENGTH)]
    return Comparison(KERNEL_MODELS.get(kernel, "eight-schools"), flags, {"kernel": kernel})


def precision_comparison(precision: str, tiny: bool) -> Comparison:
    """`mixed` needs over 1,024 rows to differ from f64, and sums by level are atomic above 2**20 rows times levels."""
    flags = [f"--precision={precision}", "--kernel=nuts", "--chains=8", "--warmup=200", "--draws=300"]
    formula = formulas.regression(1500) if tiny else formulas.crossed(6000, 300)
    return Comparison(formula, flags, {"precision": precision})


def million_rows(task: Task) -> None:
    """A multilevel formula with the defaults ends converged."""
    formula = formulas.crossed(2000, 20) if task.options.tiny else formulas.crossed(1_000_000, 10_000)
    directory = task.directory / "run"
    flags = [f"--engine={task.options.engine}", "--seed=1", runs.SHARED_GPU, "--require-convergence", "--json"]
    run = task.drey("run", *formula.arguments(task), *flags, "--progress=json", "--out", directory)
    summary = json.loads(run.finish(allowed=(0, NOT_CONVERGED)))
    task.facts |= runs.summary_facts(summary) | {"rows": formula.rows}
    verdict = runs.description(directory, task.options.engine)["verdict"]
    task.facts |= {"r_hat": verdict["figures"]["r_hat"], "ess": verdict["figures"]["ess_bulk"]}
    if run.process.returncode == NOT_CONVERGED:
        raise Failure("the run has not converged: " + " ".join(summary["advice"]))


def python_beside_jax(task: Task) -> None:
    """drey's Python package samples a NumPyro model in a process whose JAX has preallocated the GPU's memory."""
    output = task.python("beside_jax", task.options.engine, task.directory).finish()
    task.facts |= json.loads(output.splitlines()[-1])
    draws = []
    for name, engine in (("engine", task.options.engine), ("wasm", "wasm")):
        runs.description(task.directory / name, engine)
        draws.append(runs.monitored(task, task.directory / name))
    agreement.check(draws[0], draws[1], task.facts)


def cases(kernels: Sequence[str], tiny: bool) -> dict[str, Check]:
    """Lists the cases, the most important first."""
    kernel_cases = {f"kernel/{kernel}": kernel_comparison(kernel) for kernel in kernels}
    streamed = ["--stream-rows=yes", *FEW_CHAINS]
    is_streamed = {"stream_rows": "yes"}
    return {
        "million-rows": million_rows,
        "kernel/nuts": kernel_cases["kernel/nuts"],
        "map/multilevel": Comparison(formulas.crossed(66_000, 300), FEW_CHAINS, map_kind="multilevel"),
        "map/regression": Comparison("stochastic-volatility", FEW_CHAINS, map_kind="regression"),
        "map/block": Comparison(formulas.random_slopes(3000, 30), FEW_CHAINS, map_kind="block"),
        "replay/twice": replay.twice,
        "replay/resume": replay.resume,
        "replay/worker": replay.replaced_worker,
        "python": python_beside_jax,
        "streamed/default": Comparison(ROWS, streamed, is_streamed),
        "streamed/hmcecs": Comparison(ROWS, [*streamed, "--kernel=hmcecs"], is_streamed),
        **{f"precision/{name}": precision_comparison(name, tiny) for name in ("f64", "mixed", "f32")},
        **{
            f"fit/{guide}": Comparison("eight-schools", [f"--guide={guide}", *flags], verb="fit")
            for guide, flags in (("normal", ["--steps=2000"]), ("multivariate", ["--steps=2000"]), ("laplace", []))
        },
        **kernel_cases,
    }


def measure(session: Session) -> None:
    session.run_concurrently(cases(session.kernels, session.options.tiny))
