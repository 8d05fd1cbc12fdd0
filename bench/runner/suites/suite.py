"""What the runner needs to know of a suite."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from bench.runner.cases import Case
from bench.runner.records import Record
from bench.runner.session import Session


class Suite(NamedTuple):
    cases: Callable[[], Sequence[Case]]  # in the order in which they are measured
    measure: Callable[[Session], None]
    table: Callable[[list[Record]], str]
    limit: int  # the default limit of a run, in CPU seconds
