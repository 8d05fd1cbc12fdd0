"""Reduces the records of one case to the runs that its table shows."""

import itertools
import math
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple, TypeVar

from bench.runner.records import Record, converged

MAX_DISAGREEMENT = 6  # Monte Carlo standard errors

T = TypeVar("T")
K = TypeVar("K")


def grouped(items: Iterable[T], key: Callable[[T], K]) -> dict[K, list[T]]:
    groups: dict[K, list[T]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups


def by_case(records: Iterable[Record]) -> dict[str, list[Record]]:
    return dict(sorted(grouped(records, lambda record: record.case).items()))


def middle(items: Sequence[T], key: Callable[[T], float]) -> T:
    """Returns the median item, or the larger of the middle two."""
    return sorted(items, key=key)[len(items) // 2]


def configuration(record: Record) -> str:
    """Names the tool and its settings, apart from the length of the run."""
    return ", ".join([record.tool, *(str(value) for name, value in record.settings.items() if name != "draws")])


class Outcome(NamedTuple):
    run: Record | None  # the fastest that converged
    seconds: float  # its time, or else the least time that a configuration used in vain: a lower bound
    tried: int  # configurations

    @property
    def cost(self) -> float:
        return self.seconds if self.run else math.inf


def seed_outcome(records: Sequence[Record]) -> Outcome:
    attempts = grouped(records, configuration).values()
    if finished := [record for record in records if converged(record.result)]:
        best = min(finished, key=lambda record: record.result["seconds"])
        return Outcome(best, best.result["seconds"], len(attempts))
    return Outcome(None, min(max(r.result.get("seconds", 0) for r in group) for group in attempts), len(attempts))


def outcome(records: Iterable[Record]) -> Outcome | None:
    """Returns the outcome of the median seed, or None if nothing was measured."""
    seeds = [seed_outcome(group) for group in grouped(records, lambda record: record.seed).values()]
    return middle(seeds, lambda found: found.cost) if seeds else None


class Match(NamedTuple):
    """drey against its peers on one case."""

    ours: Outcome | None
    theirs: Outcome | None

    def ratios(self) -> tuple[float, float] | None:
        """Returns the speed-ups in CPU time and in ESS per CPU second, if both converged."""
        if not (self.ours and self.ours.run and self.theirs and self.theirs.run):
            return None
        time = self.theirs.seconds / self.ours.seconds
        return time, time * self.ours.run.result["ess"] / self.theirs.run.result["ess"]

    @property
    def speed_up(self) -> float:
        """The smaller ratio, so that neither a surplus of drey's draws nor a peer's doubled run flatters drey."""
        return min(self.ratios() or [math.nan])


def matches(records: Iterable[Record]) -> dict[str, Match]:
    return {
        case: Match(outcome(r for r in runs if r.tool == "drey"), outcome(r for r in runs if r.tool != "drey"))
        for case, runs in by_case(records).items()
    }


def disagreements(records: Iterable[Record]) -> list[str]:
    """Describes each pair of tools whose converged runs have different means, as different models would."""
    found = []
    for case, runs in by_case(r for r in records if "means" in r.result and converged(r.result)).items():
        for a, b in itertools.combinations(runs, 2):
            means = zip(a.result["means"], b.result["means"], strict=False)
            z = max(abs(x - y) / math.hypot(dx, dy) for (x, dx), (y, dy) in means)
            if a.tool != b.tool and z > MAX_DISAGREEMENT:
                found.append(f"{case}: {configuration(a)} and {configuration(b)} differ by {z:.1f} standard errors")
    return found
