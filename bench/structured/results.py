"""Stores measurements in bench/out/structured/results, so that a later run can replace some and keep the others."""

import itertools
import json
from dataclasses import asdict, dataclass, field
from typing import NamedTuple

import numpy as np
from bench.structured.posteriors import OUT, write_whole

RESULTS = OUT / "results"
MAX_DISAGREEMENT = 6  # standard errors, as in the comparison of bench/cmd/peers
MAX_R_HAT = 1.05  # beyond it a run has not converged, and its ESS and standard errors are unreliable


class Case(NamedTuple):
    posterior: str
    tool: str
    parameterisation: str = ""  # of CmdStan and nutpie

    def __str__(self) -> str:
        return ".".join(filter(None, self))


@dataclass(frozen=True)
class Result:
    """One run. If it has a `problem`, it has no numbers. lmer has only seconds and megabytes."""

    problem: str = ""
    length: str = ""  # chains × (warmup + draws)
    seconds: float = 0
    megabytes: float = 0
    divergences: int = 0
    ess: float = 0
    r_hat: float = 0
    means: list[float] = field(default_factory=list)
    errors: list[float] = field(default_factory=list)
    kernel: str = ""  # of drey
    marginals: list[list[float]] = field(default_factory=list)  # of drey: see diagnostics.marginals

    @property
    def speed(self) -> float:
        """Effective draws per CPU second."""
        return self.ess / self.seconds


def save(case: Case, rounds: list[Result]) -> None:
    write_whole(RESULTS / f"{case}.json", json.dumps([asdict(result) for result in rounds]))


def median_round(rounds: list[Result]) -> Result:
    """Returns the round of median speed, or the slower of the middle two. A round with a problem is the slowest."""
    ordered = sorted(rounds, key=lambda result: (-1, 0) if result.problem else (result.speed, -result.seconds))
    return ordered[(len(ordered) - 1) // 2]


def load() -> dict[Case, Result]:
    return {
        Case(*path.stem.split(".")): median_round([Result(**fields) for fields in json.loads(path.read_text())])
        for path in sorted(RESULTS.glob("*.json"))
    }


def disagreements(results: dict[Case, Result]) -> list[str]:
    """Describes each pair of converged runs of one posterior whose means differ, as they would for different models."""
    converged = [(case, result) for case, result in results.items() if 0 < result.r_hat <= MAX_R_HAT]
    found = []
    for (first, a), (second, b) in itertools.combinations(converged, 2):
        if first.posterior == second.posterior:
            z = np.abs(np.subtract(a.means, b.means)) / np.hypot(a.errors, b.errors)
            if z.max() > MAX_DISAGREEMENT:
                found.append(f"{first} and {second} differ by {z.max():.1f} standard errors in parameter {z.argmax()}")
    return found
