"""Runs a command under a limit of CPU time, and measures its CPU time and peak memory.

The command is started by a small process that runs this file. Linux counts a parent's memory towards the peak of its
child, and the benchmark's own process holds large arrays.
"""

import json
import os
import resource
import signal
import subprocess
import sys
from collections.abc import Sequence
from typing import NamedTuple

# Idle threads of linear algebra libraries spin, which would count against the tools that use them.
SINGLE_THREADED = {f"{library}_NUM_THREADS": "1" for library in ("OMP", "OPENBLAS", "MKL", "NUMBA")}


class Usage(NamedTuple):
    seconds: float  # user and system time of all threads and children
    megabytes: float
    output: str


class OverLimit(Exception):
    """The command was killed because it reached its limit of CPU time."""


def run(command: Sequence[object], limit: int) -> Usage:
    """Raises OverLimit after `limit` CPU seconds or on the command's own SIGPROF, and CalledProcessError on failure."""
    words = [str(word) for word in command]
    launcher = [sys.executable, "-I", "-S", __file__, str(limit), *words]
    printed = subprocess.check_output(launcher, env=os.environ | SINGLE_THREADED, text=True)
    output, _, last_line = printed.rstrip().rpartition("\n")
    status, seconds, megabytes = json.loads(last_line)
    # The kernel enforces the limit by a coarser clock than it reports. An earlier kill has another cause.
    if status == -signal.SIGPROF or (status == -signal.SIGKILL and seconds > 0.8 * limit):
        raise OverLimit
    if status:
        raise subprocess.CalledProcessError(status, words, output)
    return Usage(seconds, megabytes, output)


def launch(limit: int, command: list[str]) -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (limit, limit))  # a hard limit, because Go programs ignore SIGXCPU
    status = subprocess.call(command)
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print("\n" + json.dumps([status, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6]))


if __name__ == "__main__":
    launch(int(sys.argv[1]), sys.argv[2:])
