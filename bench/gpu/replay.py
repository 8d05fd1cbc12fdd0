"""Cases in which a seed must give the same bits: twice, after a kill and resume, and after the loss of a worker.

A run that is to be killed is endless, and is watched until it has stored some draws. So the kill falls within sampling
however fast the device is. An undisturbed run of the same command is then stopped once it is as long.
"""

import contextlib
import json
import signal
import socket
from collections.abc import Callable, Mapping
from pathlib import Path

from bench.gpu import formulas, runs
from bench.gpu.children import Child, Failure
from bench.gpu.records import Record
from bench.gpu.session import Task
from bench.structured.simulate import Array

CHAINS = 8
ENDLESS = ("--kernel=nuts", "--warmup=100", "--draws=1000000", "--exclude=r_a,r_b")
MORE_DRAWS = 20  # that each chain stores before a kill, and after it
LISTING_SECONDS = 0.5  # between two calls of drey ls
PORTS = range(21400, 21500)


def arguments(task: Task) -> list[object]:
    """Above 2**20 rows times levels, a GPU's sums by level are atomic additions, whose order must not count."""
    formula = formulas.crossed(1500, 10) if task.options.tiny else formulas.crossed(20_000, 300)
    flags = [f"--engine={task.options.engine}", f"--chains={CHAINS}", f"--batch={CHAINS}", "--seed=1"]
    return [*formula.arguments(task), *flags]


def length(draws: Mapping[str, Array]) -> int:
    return int(draws["lp"].shape[1])


def check_same_bits(task: Task, draws: Mapping[str, Array], reference: Mapping[str, Array]) -> None:
    """Compares the draws and statistics, as far as both runs have them."""
    count = min(length(draws), length(reference))
    task.facts["draws"] = count
    different = [name for name in reference if draws[name][:, :count].tobytes() != reference[name][:, :count].tobytes()]
    if different:
        raise Failure("the bits differ in " + ", ".join(different))


def twice(task: Task) -> None:
    """The default plan. Each run compiles its own programs, so the compiler must be deterministic too."""
    draws = []
    for name in ("first", "second"):
        directory = task.directory / name
        cache = {"DREY_XLA_PROGRAMS": str(task.directory / f"{name}-programs")}
        flags = ["--draws=200", runs.SHARED_GPU, "--json", "--quiet", "--out", directory]
        summary = json.loads(task.drey("run", *arguments(task), *flags, environment=cache).finish())
        task.facts |= runs.summary_facts(summary)
        runs.description(directory, task.options.engine)
        draws.append(runs.sites(task, directory, "--stats"))
    check_same_bits(task, draws[0], draws[1])


def listing(task: Task, *place: object) -> list[Record]:
    return [json.loads(line) for line in task.drey("ls", *place, "--json").finish().splitlines()]


def wait_for_draws(child: Child, committed: Callable[[], int], draws: int) -> None:
    """Waits until the chains have stored that many draws on average."""
    child.wait_for(lambda: committed() >= CHAINS * draws, LISTING_SECONDS)


def check_replay(task: Task, draws: Mapping[str, Array], undisturbed: Mapping[str, Array], killed_at: int) -> None:
    task.facts["killed_at"] = killed_at
    check_same_bits(task, draws, undisturbed)
    if task.facts["draws"] <= killed_at:
        raise Failure(f"only {task.facts['draws']} draws were compared, and the kill came after {killed_at}")


def resume(task: Task) -> None:
    """A run is killed by SIGKILL, and continued by drey resume."""

    def advance(child: Child, directory: Path, draws: int) -> None:
        child.wait_for((directory / "run.json").exists)
        wait_for_draws(child, lambda: listing(task, directory)[0]["committed"], draws)

    def interrupt(child: Child, directory: Path) -> dict[str, Array]:
        child.process.send_signal(signal.SIGINT)
        child.finish(allowed=(runs.INTERRUPTED,))
        runs.description(directory, task.options.engine)
        return runs.sites(task, directory, "--stats")

    command = ["run", *arguments(task), *ENDLESS, runs.SHARED_GPU, "--quiet", "--out"]
    killed = task.directory / "killed"
    child = task.drey(*command, killed)
    advance(child, killed, MORE_DRAWS)
    child.kill()
    before = listing(task, killed)[0]["committed"] // CHAINS

    child = task.drey("resume", killed, "--quiet")
    advance(child, killed, 2 * before + MORE_DRAWS)
    draws = interrupt(child, killed)

    undisturbed = task.directory / "undisturbed"
    child = task.drey(*command, undisturbed)
    advance(child, undisturbed, length(draws))
    check_replay(task, draws, interrupt(child, undisturbed), before)


def free_address() -> str:
    for port in PORTS:
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return f"127.0.0.1:{port}"
    raise Failure(f"no port from {PORTS[0]} to {PORTS[-1]} is free")


def replaced_worker(task: Task) -> None:
    """A cluster's only worker is killed by SIGKILL, and a new one continues its run."""
    address = free_address()
    cluster = f"--cluster=nats://{address}"
    coordinator = task.drey("coordinator", "--dir", task.directory / "state", "--listen", address, "--page=none")
    coordinator.wait_for(lambda: "\n" in coordinator.output())

    def start_worker() -> Child:
        flags = [cluster, f"--engine={task.options.engine}", runs.SHARED_GPU]
        worker = task.drey("worker", *flags, environment=task.session.worker_environment)
        worker.wait_for(lambda: "\n" in worker.output())
        return worker

    def submit() -> str:
        return task.drey("submit", *arguments(task), *ENDLESS, cluster, "--lease=5s").finish().strip()

    def committed(run: str) -> int:
        entry = next(entry for entry in listing(task, cluster) if entry["run"] == run)
        if entry["state"] == "failed":
            raise Failure(f"the cluster's run failed: {entry}")
        return int(entry["committed"])

    def stop(run: str) -> dict[str, Array]:
        directory = task.directory / run
        task.drey("stop", run, cluster).finish()
        task.drey("pull", run, directory, cluster).finish()
        runs.description(directory, task.options.engine)
        return runs.sites(task, directory, "--stats")

    worker = start_worker()
    disturbed = submit()
    wait_for_draws(worker, lambda: committed(disturbed), MORE_DRAWS)
    worker.kill()
    worker = start_worker()
    before = committed(disturbed) // CHAINS
    wait_for_draws(worker, lambda: committed(disturbed), 2 * before + MORE_DRAWS)
    draws = stop(disturbed)

    undisturbed = submit()
    wait_for_draws(worker, lambda: committed(undisturbed), length(draws))
    check_replay(task, draws, stop(undisturbed), before)
