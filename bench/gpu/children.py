"""Child processes that end with the block that started them, and never outlast a deadline."""

import contextlib
import itertools
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

EXCERPT = 2000  # characters from each end of standard error: a crash has its cause first, and an error last
PROGRESS = re.compile(r'\{"event":"(progress|stage","text":"[^"]*)')  # drey repeats these ten times a second
POLL_SECONDS = 0.1


class Failure(Exception):
    """A case has a wrong result, or one of its processes failed."""


class OutOfTime(Exception):
    """A deadline passed."""


def excerpt(errors: str) -> str:
    """Shortens a process's standard error. Of repeated lines or progress events it keeps the last."""

    def topic(line: str) -> str:
        event = PROGRESS.match(line)
        return event[1] if event else line

    text = "\n".join(list(lines)[-1] for _, lines in itertools.groupby(errors.strip().splitlines(), topic))
    return text if len(text) <= 2 * EXCERPT else f"{text[:EXCERPT]}\n…\n{text[-EXCERPT:]}"


@dataclass
class Child:
    """A process in a process group of its own. Its output goes to files, so it never waits for a reader."""

    process: subprocess.Popen[bytes]
    output_file: Path
    error_file: Path
    expired: Callable[[], bool]

    def output(self) -> str:
        return self.output_file.read_text(errors="replace")

    def errors(self) -> str:
        return self.error_file.read_text(errors="replace")

    def finish(self, allowed: Sequence[int] = (0,)) -> str:
        """Waits for the process to end with one of the allowed statuses, and returns its standard output."""
        while self.process.returncode is None:
            if self.expired():
                raise OutOfTime
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(POLL_SECONDS)
        if self.process.returncode not in allowed:
            raise Failure(f"{self.output_file.stem} ended with status {self.process.returncode}")
        return self.output()

    def wait_for(self, condition: Callable[[], bool], interval: float = POLL_SECONDS) -> None:
        """Waits for something that the process should bring about while it runs."""
        while not condition():
            if self.process.poll() is not None:
                raise Failure(f"{self.output_file.stem} ended early, with status {self.process.returncode}")
            if self.expired():
                raise OutOfTime
            time.sleep(interval)

    def close_input(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()

    def kill(self) -> None:
        """Sends SIGKILL to the process and its descendants."""
        if self.process.returncode is None:  # afterwards the ID may belong to another process
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()


@contextlib.contextmanager
def started(
    command: Sequence[str], environment: Mapping[str, str], stem: Path, expired: Callable[[], bool]
) -> Iterator[Child]:
    """Starts a command whose output goes to stem.out and stem.err, and kills it at the end of the block."""
    if expired():
        raise OutOfTime
    output_file = stem.with_suffix(".out")
    error_file = stem.with_suffix(".err")
    with output_file.open("wb") as output, error_file.open("wb") as errors:
        process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=output, stderr=errors, env=environment, process_group=0
        )
    child = Child(process, output_file, error_file, expired)
    try:
        yield child
    finally:
        child.kill()
        child.close_input()
