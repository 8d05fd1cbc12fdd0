"""drey against an earlier executable of its own, on slow models from public reports and on held-out posteriors."""

from bench.runner import comparisons
from bench.runner.cases import Model
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.structured.case_studies import CASE_STUDIES
from bench.structured.holdout import HOLDOUT
from bench.structured.posteriors import MILLION, SUITE


def measure(session: Session) -> None:
    for tool in ("drey", "earlier"):
        session.run(tool, {})


def slow_models(scale: int) -> Suite:
    models = [Model(study.name, study.drey_arguments) for study in CASE_STUDIES if study.scale == scale]
    return Suite(lambda: models, measure, comparisons.progress, limit=600 * scale)


SLOW, SLOW_X10 = slow_models(1), slow_models(10)
HELD_OUT = Suite(lambda: HOLDOUT, measure, comparisons.progress, limit=600)
STRUCTURED = Suite(lambda: [*SUITE, MILLION], measure, comparisons.progress, limit=3600)
