"""Draws from the prior that a Python model's own functions have made: they are in memory, not in a directory."""

from __future__ import annotations

import secrets
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any

from drey._version import __version__
from drey.errors import InputError
from drey.results.posterior import Held

if TYPE_CHECKING:
    from drey.origins import Origin


def from_prior(origin: Origin, model: str, seed: int | None, draws: int | None) -> Held:
    """Returns draws from the prior of a model in Python that has no run, as many as the program makes."""
    seed = secrets.randbits(32) if seed is None else _whole_number("seed", seed, least=0)
    chains, draws = 4, 1000 if draws is None else _whole_number("draws", draws, least=1)
    run = {
        "model": model,
        "seed": seed,
        "settings": {"chains": chains, "draws": draws},
        "state": "done",
        "versions": {"drey": __version__},
        "created": datetime.now(timezone.utc).isoformat(),
    }
    return Held(dict(zip(("prior", "prior_predictive"), origin.prior((chains, draws), seed), strict=True)), run)


def _whole_number(name: str, value: Any, least: int) -> int:
    """Checks an option that the program, which checks the others, never sees."""
    if not (str(value).isdecimal() and int(value) >= least):
        raise InputError(f"{name}={value!r}: want a whole number of at least {least}")
    return int(value)
