"""Runs the cases of one part until its deadline, and records each as it ends."""

import contextlib
import datetime
import math
import os
import re
import shlex
import shutil
import sys
import threading
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import TypeAlias, TypeVar

from bench.gpu import children, records
from bench.gpu.children import Child, Failure, OutOfTime
from bench.gpu.records import Record, Status

ROOT = Path(__file__).resolve().parents[2]
CLOSING_SECONDS = 5  # of a part's time are kept for killing processes and writing the last records
PREPARATION_SHARE = 0.6  # of the time left: one slow compilation must leave time to measure the other cases
FOLLOW_UP_SECONDS = 10  # of a part's time are kept for the follow-ups of the measurements that have ended

T = TypeVar("T")
Check: TypeAlias = Callable[["Task"], None]
FollowUp: TypeAlias = Callable[[], None]  # work on a measurement's results, which is not timed
Measurement: TypeAlias = Callable[[], FollowUp | None]
Preparation: TypeAlias = Callable[["Task"], Measurement]


@dataclass(frozen=True)
class Options:
    """The flags of the command, which describe them."""

    part: str
    drey: Path
    out: Path
    engine: str
    tiny: bool
    size: float
    only: re.Pattern[str]
    seconds: float
    jobs: int
    limit: float
    seeds: int
    drey_flags: list[str]


class Session:
    def __init__(self, options: Options, scratch: Path, began: float) -> None:
        self.options = options
        self.scratch = scratch
        self.began = began
        self.deadline = began + options.seconds - CLOSING_SECONDS
        self.machine: Record = {}  # the versions in each record
        self.kernels: list[str] = []  # that drey has
        self.worker_environment: dict[str, str] = {}  # what a cluster's workers need in addition
        search_path = [str(ROOT), str(ROOT / "python"), *filter(None, [os.environ.get("PYTHONPATH")])]
        self.environment = os.environ | {
            "PYTHONPATH": os.pathsep.join(search_path),
            "DREY_BINARY": str(options.drey),
            "DREY_XLA_PROGRAMS": str(scratch / "programs"),
        }
        self.lock = threading.Lock()  # guards the fields below, and the files in options.out
        self.statuses: list[Status] = []
        self.file_locks: dict[str, threading.Lock] = {}

    def expired(self) -> bool:
        return time.monotonic() > self.deadline

    def stop(self) -> None:
        self.deadline = -math.inf

    def log(self, text: str, show: bool = False) -> None:
        line = f"{time.monotonic() - self.began:6.1f} {text}"
        with self.lock:
            with (self.options.out / f"{self.options.part}.log").open("a", encoding="utf-8") as file:
                print(line, file=file)
            if show:
                print(line, flush=True)

    def shared_file(self, name: str, write: Callable[[Path], object]) -> Path:
        """Returns a file that several cases read. The first to ask writes it, and the others wait."""
        file = self.scratch / name
        with self.lock:
            file_lock = self.file_locks.setdefault(name, threading.Lock())
        with file_lock:
            if not file.exists():
                partial = file.with_name("partial-" + name)
                write(partial)
                partial.rename(file)
        return file

    def selected(self, cases: Mapping[str, T]) -> dict[str, T]:
        return {name: case for name, case in cases.items() if self.options.only.search(name)}

    def run_concurrently(self, checks: Mapping[str, Check]) -> None:
        """Runs the selected cases, starting them in order."""

        def run(name: str, check: Check) -> None:
            task = Task(self, name)
            task.attempt(lambda: check(task))
            task.record()

        chosen = self.selected(checks)
        with ThreadPoolExecutor(self.options.jobs) as pool:
            list(pool.map(run, chosen, chosen.values()))

    def run_in_turn(self, preparations: Mapping[str, Preparation]) -> None:
        """Prepares the selected cases concurrently, measures one at a time, and runs the follow-ups concurrently."""
        self.deadline -= FOLLOW_UP_SECONDS
        now = time.monotonic()
        prepared_by = now + PREPARATION_SHARE * (self.deadline - now)

        def advance(task: Task, action: Callable[[], T | None] | None, deadline: float = math.inf) -> T | None:
            """Returns the case's next action. Without one, the case has ended."""
            if action is None:
                return None
            task.deadline = deadline
            following = task.attempt(action)
            if following is None:
                task.record()
            return following

        def prepare(task: Task) -> Measurement | None:
            return advance(task, lambda: preparations[task.name](task), prepared_by)

        tasks = [Task(self, name) for name in self.selected(preparations)]
        with ThreadPoolExecutor(self.options.jobs) as pool:
            measurements = list(pool.map(prepare, tasks))
            follow_ups = [advance(task, measure) for task, measure in zip(tasks, measurements, strict=True)]
            self.deadline += FOLLOW_UP_SECONDS
            list(pool.map(lambda task, follow_up: advance(task, follow_up), tasks, follow_ups))


class Task:
    """One case while it runs: its directory, its processes, and the facts that its record will have."""

    def __init__(self, session: Session, name: str) -> None:
        self.session = session
        self.options = session.options
        self.name = name
        self.directory = session.scratch / "cases" / name.replace("/", "_")
        self.directory.mkdir(parents=True)
        self.deadline = math.inf  # its own, besides the session's
        self.status = Status.OK
        self.facts: Record = {}
        self.elapsed = 0.0
        self.children: list[Child] = []
        self.cleanup = contextlib.ExitStack()

    def expired(self) -> bool:
        return self.session.expired() or time.monotonic() > self.deadline

    def start(self, label: str, command: Sequence[object], environment: Mapping[str, str] | None = None) -> Child:
        """Starts a process that lives until the case ends, at most. The label names it in messages."""
        words = [str(word) for word in command]
        stem = self.directory / f"{len(self.children) + 1}-{label}"
        variables = self.session.environment | dict(environment or {})
        child = self.cleanup.enter_context(children.started(words, variables, stem, self.expired))
        self.children.append(child)
        self.session.log(f"{self.name} {stem.name}: {shlex.join(words)}")
        return child

    def drey(self, *arguments: object, environment: Mapping[str, str] | None = None) -> Child:
        return self.start(str(arguments[0]), [self.options.drey, *arguments], environment)

    def python(self, module: str, *arguments: object, environment: Mapping[str, str] | None = None) -> Child:
        """Starts a module of this package."""
        return self.start(module, [sys.executable, "-m", f"bench.gpu.{module}", *arguments], environment)

    def attempt(self, action: Callable[[], T]) -> T | None:
        """Returns the action's result. If it has none, the status says why."""
        if self.expired():
            self.status = Status.NOT_STARTED
            return None
        began = time.monotonic()
        try:
            return action()
        except OutOfTime:
            self.status = Status.CUT if self.session.expired() else Status.LIMIT
        except Failure as failure:
            self.status = Status.FAILED
            self.facts["problem"] = str(failure)
        except Exception as error:  # unexpected output in one case must not end the others
            self.status = Status.FAILED
            self.facts["problem"] = repr(error)
            self.session.log(f"{self.name}: {traceback.format_exc()}")
        finally:
            self.elapsed += time.monotonic() - began
        return None

    def record(self) -> None:
        """Ends the case: kills its processes, appends its record, and removes its files."""
        self.cleanup.close()
        errors = {child.error_file.stem: text for child in self.children if (text := children.excerpt(child.errors()))}
        for label, text in errors.items():
            self.session.log(f"{self.name} {label} wrote:\n{text}")
        record: Record = {"part": self.options.part, "case": self.name, "status": self.status}
        record |= self.facts
        if self.status != Status.OK and errors:
            record["stderr"] = errors
        record["case_seconds"] = round(self.elapsed, 1)
        record["tiny"] = self.options.tiny
        record["date"] = datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds")
        record["machine"] = self.session.machine
        with self.session.lock:
            records.append(self.options.out / f"{self.options.part}.jsonl", record)
            self.session.statuses.append(self.status)
        outcome = f"{self.name}: {self.status} in {self.elapsed:.0f} s {self.facts.get('problem', '')}"
        self.session.log(outcome.rstrip(), show=self.status != Status.NOT_STARTED)
        shutil.rmtree(self.directory)
