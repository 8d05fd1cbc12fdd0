"""The interface between the runner and a sampler."""

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from bench.runner.cases import Case
from bench.runner.records import Result, Settings
from bench.structured.simulate import Array


class Job(NamedTuple):
    case: Case
    settings: Settings
    seed: int
    limit: int  # CPU seconds
    scratch: Path


class Sample(NamedTuple):
    facts: Result  # at least the CPU seconds
    draws: Array | None  # [chain, draw, monitored parameter]; None if the facts are the whole result


class Tool(NamedTuple):
    version: Callable[[], str]
    sample: Callable[[Job], Sample]  # may raise OverLimit, CalledProcessError or NotInstalled
