"""Draws that a Python model's own functions have made: they are in memory, not in a directory."""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any

import drey
from drey.errors import InputError
from drey.results.groups import DRAWN, Group, Groups, columns
from drey.results.posterior import Posterior
from drey.results.summary import Summary, quantile_names, statistics

if TYPE_CHECKING:
    from drey.origins import Origin


class Held(Posterior):
    """Draws that were made from those of a run, or from the prior of a model."""

    _of: Posterior | None = None

    def __init__(self, groups: Mapping[str, Group], run: Mapping[str, Any], of: Posterior | None = None) -> None:
        """run is what run.json has of a run: the model, the seed, the settings. of is that run, whose directory goes with it."""
        vars(self).update(directory=of.directory if of else "memory", told=set(), run=run, _of=of, _program={}, _drawn=_InMemory(groups))
        if of is not None:
            self._drawn.join_like(of._drawn)

    def predict(self, data: Any = None, new_groups: bool = False, **kind: Any) -> Posterior:
        """Refuses: only the draws of a run predict."""
        raise InputError("these draws were made from a model or a run: predict from the run itself")

    def _run_directory(self) -> str:
        raise InputError("these draws were made in Python and are not stored: call this method of the run itself, or use ArviZ")

    def summary(self, prob: float = 0.9) -> Summary:
        """Returns a table of the draws: means, standard deviations and quantiles."""
        import numpy as np

        if not 0 < prob < 1:
            raise InputError(f"prob={prob}: want more than 0 and less than 1")
        parameters, (lower, upper) = {}, quantile_names(prob)
        for name, x in columns(self._drawn.drawn()).items():
            if name not in DRAWN:
                low, median, high = np.quantile(x, ((1 - prob) / 2, 0.5, (1 + prob) / 2))
                known = {"mean": x.mean(), "sd": x.std(ddof=1), "median": median, lower: low, upper: high}
                parameters[name] = dict.fromkeys(statistics(prob)) | {k: float(v) for k, v in known.items()}
        return Summary({"parameters": parameters}, prob)


def from_prior(origin: Origin, model: str, seed: int | None, draws: int | None) -> Held:
    """Returns draws from the prior of a model in Python that has no run, as many as the program makes."""
    seed = secrets.randbits(32) if seed is None else _whole_number("seed", seed, least=0)
    chains, draws = 4, 1000 if draws is None else _whole_number("draws", draws, least=1)
    run = {
        "model": model,
        "seed": seed,
        "settings": {"chains": chains, "draws": draws},
        "state": "done",
        "versions": {"drey": drey.__version__},
        "created": datetime.now(timezone.utc).isoformat(),
    }
    return Held(dict(zip(("prior", "prior_predictive"), origin.prior((chains, draws), seed), strict=True)), run)


def _whole_number(name: str, value: Any, least: int) -> int:
    """Checks an option that the program, which checks the others, never sees."""
    if not (str(value).isdecimal() and int(value) >= least):
        raise InputError(f"{name}={value!r}: want a whole number of at least {least}")
    return int(value)


class _InMemory(Groups):
    """Groups of which all are there; the first is the main one."""

    def __init__(self, groups: Mapping[str, Group]) -> None:
        self._made, self._program, self._origin = dict(groups), {}, None
        self.main = next(iter(groups))
        self.AT_ONCE = tuple(groups)
        self._before = self.main == "prior"

    def __contains__(self, name: str) -> bool:
        return name in self._made

    def __getitem__(self, name: str) -> Group:
        return self._made[name]

    def missing(self, name: str) -> str:
        """Says why there is no group of that name, "" for a name that none has."""
        return f"there is no {name}: these draws were made from a run" if name in self.NAMES else ""
