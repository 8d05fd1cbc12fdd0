"""drey's defaults against nutpie, CmdStan and stanli, on large multilevel, spatial and time-series models."""

import itertools

from bench.runner import tables
from bench.runner.records import Settings
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.structured.posteriors import MILLION, POSTERIORS, TEN_MILLION

# The fastest of nutpie and CmdStan, centred or not, in pilot runs of one chain with a diagonal mass matrix. The only
# real data come first, and then the posteriors on which the peers were fastest.
PILOT = {
    "insteval": ("nutpie", "centred"),
    "volatility": ("CmdStan", "non-centred"),
    "local-level": ("nutpie", "non-centred"),
    "insteval-dept": ("nutpie", "centred"),
    "funnel": ("nutpie", "non-centred"),
    "slopes": ("nutpie", "non-centred"),
    "rare-events": ("nutpie", "non-centred"),
    "bym2": ("nutpie", "non-centred"),
    "item-response": ("CmdStan", "centred"),
    "space-time": ("nutpie", "non-centred"),
    "crossed-logistic": ("nutpie", "centred"),
    "mrp": ("CmdStan", "centred"),
}
# A dense mass matrix is out of the question for thousands of parameters.
SAMPLERS = [("nutpie", "diag"), ("nutpie", "low-rank"), ("stanli", "diag"), ("CmdStan", "diag")]
PEER_DRAWS = 2000  # in the pilot runs, 1,000 would seldom have been enough


def entries(name: str) -> list[tuple[str, Settings]]:
    """Returns the peers and their settings, the pilot's winner first."""
    choices = itertools.product(SAMPLERS, ("centred", "non-centred"))
    found = [(tool, {"form": form, "metric": metric, "draws": PEER_DRAWS}) for (tool, metric), form in choices]
    return sorted(found, key=lambda entry: (entry[0], entry[1]["form"]) != PILOT.get(name))


def measure(session: Session) -> None:
    session.converge("drey", {})
    if session.case not in (MILLION, TEN_MILLION):  # each setting of a peer would take hours
        session.race(entries(session.case.name))


SUITE = Suite(lambda: [POSTERIORS[name] for name in {**PILOT, **POSTERIORS}], measure, tables.large, limit=3600)
