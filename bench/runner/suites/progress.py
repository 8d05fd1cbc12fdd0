"""drey against an earlier executable of its own, on slow models from public reports and on held-out posteriors."""

from bench.runner import comparisons
from bench.runner.cases import Model
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.structured.case_studies import CASE_STUDIES, UNSEEN, CaseStudy
from bench.structured.holdout import HOLDOUT
from bench.structured.posteriors import MILLION, SUITE


def measure(session: Session) -> None:
    for tool in ("drey", "earlier"):
        session.run(tool, {})


def slow_models(studies: list[CaseStudy]) -> Suite:
    models = [Model(study.name, study.drey_arguments) for study in studies]
    return Suite(lambda: models, measure, comparisons.progress, limit=600 * studies[0].scale)


SLOW, SLOW_X10 = (slow_models([study for study in CASE_STUDIES if study.scale == scale]) for scale in (1, 10))
SLOW_HELD_OUT = slow_models([CaseStudy(model, 1) for model in UNSEEN])
HELD_OUT = Suite(lambda: HOLDOUT, measure, comparisons.progress, limit=600)
STRUCTURED = Suite(lambda: [*SUITE, MILLION], measure, comparisons.progress, limit=3600)
