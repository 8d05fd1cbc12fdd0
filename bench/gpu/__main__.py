"""The command `python -m bench.gpu`: runs one part, or prints the tables of the records."""

import argparse
import os
import re
import shlex
import signal
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

from bench.gpu import fit, machine, records, report, right, step
from bench.gpu.records import Status
from bench.gpu.session import Options, Session, Task

PARTS = {"right": right.measure, "step": step.measure, "fit": fit.measure}


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def parse() -> Options:
    parser = argparse.ArgumentParser(
        prog="python -m bench.gpu",
        description="Checks and measures drey on a GPU. See bench/README.md.",
        formatter_class=argparse.ArgumentDefaultsHelpFormatter,
    )
    add = parser.add_argument
    add("part", choices=[*PARTS, "report"])
    add("--drey", type=lambda text: Path(text).absolute(), default="bin/drey", help="the executable")
    add("--out", type=Path, default="bench/out/gpu", help="the directory of records and logs")
    add("--engine", choices=["xla:cuda", "xla:cpu"], default="xla:cuda", help="the peers use the same platform")
    add("--tiny", action="store_true", help="small data and short runs, to test the benchmark itself")
    add("--size", type=float, default=1.0, help="step and fit: the share of each model's rows and levels")
    add("--only", type=pattern, default="", metavar="REGEX", help="run the cases whose names contain a match")
    add("--seconds", type=positive, default=450, help="the time within which the part ends")
    add("--jobs", type=positive, default=len(os.sched_getaffinity(0)), help="cases that run or are prepared at once")
    add("--limit", type=positive, default=90, help="fit: the seconds that one process may take")
    add("--seeds", type=positive, default=1, help="fit: the number of seeds")
    add("--drey-flags", type=shlex.split, default="", metavar="FLAGS", help="step and fit: more flags for drey run")
    options = Options(**vars(parser.parse_args()))
    if options.part != "report" and not (options.drey.is_file() and os.access(options.drey, os.X_OK)):
        parser.error(f"--drey: {options.drey} is not an executable; make build writes bin/drey")
    return options


def problem(part: str, statuses: Sequence[Status]) -> str | None:
    """Says why a part did not succeed. Only `right` must finish all its cases; the others list more than fit in it."""
    unfinished = sum(status != Status.OK for status in statuses)
    if not statuses:
        return "no case matches --only"
    if Status.FAILED in statuses:
        return f"{statuses.count(Status.FAILED)} of {len(statuses)} cases failed"
    if unfinished == len(statuses) or (part == "right" and unfinished):
        return f"{unfinished} of {len(statuses)} cases did not finish"
    return None


def run(session: Session) -> str | None:
    task = Task(session, records.SET_UP)
    task.attempt(lambda: machine.set_up(task))
    task.record()
    if task.status != Status.OK:
        return "no case was run"
    PARTS[session.options.part](session)
    return problem(session.options.part, session.statuses[1:])


def main() -> str | None:
    began = time.monotonic()
    options = parse()
    if options.part == "report":
        text = report.markdown(options.out)
        print(text)
        return None if text else f"{options.out} has no records"
    options.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="drey-bench-gpu-") as scratch:
        session = Session(options, Path(scratch), began)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: session.stop())
        return run(session)


if __name__ == "__main__":
    sys.exit(main())
