"""drey against an earlier executable of its own, on slow models from public reports and on held-out posteriors."""

from bench.runner import comparisons
from bench.runner.cases import Model
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.structured.case_studies import MAPPED, UNMAPPED, UNSEEN, CaseStudy
from bench.structured.holdout import HOLDOUT


def measure(session: Session) -> None:
    for tool in ("drey", "earlier"):
        session.run(tool, {})


def slow_models(names: tuple[str, ...]) -> Suite:
    models = [Model(name, CaseStudy(name).drey_arguments) for name in names]
    return Suite(lambda: models, measure, comparisons.progress, limit=600)


SLOW = slow_models(UNMAPPED + MAPPED)
SLOW_HELD_OUT = slow_models(UNSEEN)
HELD_OUT = Suite(lambda: HOLDOUT, measure, comparisons.progress, limit=600)
