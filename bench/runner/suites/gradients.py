"""Models with slow gradients: the time of one gradient beside a peer's, and runs to convergence."""

from functools import partial

from bench.gradients import published, simulated
from bench.runner import cases, gradient_tables
from bench.runner.gradient_tables import SUFFIX
from bench.runner.session import Session
from bench.runner.suites.suite import Suite

KRONECKER = "synthetic_grid_RBF_kernels-kronecker_gp"
# The posteriors of posteriordb on which neither drey nor stanli converged in 10 CPU seconds.
HARD = (
    "election88-election88_full",
    "fims_Aus_Jpn_irt-2pl_latent_reg_irt",
    "sat-hier_2pl",
    "science_irt-grsm_latent_reg_irt",
    "timssAusTwn_irt-gpcm_latent_reg_irt",
    "traffic_accident_nyc-bym2_offset_only",
    "rstan_downloads-prophet",
    "mcycle_gp-accel_gp",
    "mcycle_splines-accel_splines",
    "uk_drivers-state_space_stochastic_level_stochastic_seasonal",
    "state_wide_presidential_votes-hierarchical_gp",
    "soil_carbon-soil_incubation",
    "ovarian-logistic_regression_rhs",
    "prostate-logistic_regression_rhs",
    "ecdc0401-covid19imperial_v2",
    "ecdc0401-covid19imperial_v3",
    "ecdc0501-covid19imperial_v2",
    "ecdc0501-covid19imperial_v3",
    KRONECKER,
    "hmm_gaussian_simulated-hmm_gaussian",
    "iohmm_reg_simulated-iohmm_reg",
    "normal_5-normal_mixture_k",
    "three_men1-ldaK2",
    "three_men2-ldaK2",
    "three_men3-ldaK2",
    "prideprejudice_chapter-ldaK5",
    "prideprejudice_paragraph-ldaK5",
)


def operations() -> list[cases.Model]:
    models = [cases.Model(name, partial(simulated.arguments, name)) for name in simulated.MODELS]
    return [*models, cases.posteriordb(KRONECKER)]


def hard() -> list[cases.Model]:
    models = [cases.StanModel(name, partial(published.arguments, name)) for name in published.MODELS]
    return [*map(cases.posteriordb, HARD), *models]


def measure_operation(session: Session) -> None:
    name = session.case.name
    session.run("drey" + SUFFIX, {"cores": 1})
    if name == "subjects":
        session.run("drey" + SUFFIX, {"cores": 2})
    session.run(("stanli" if name == KRONECKER else simulated.MODELS[name].peer) + SUFFIX, {})


def beside_cmdstan(session: Session) -> None:
    session.run("drey" + SUFFIX, {"cores": 1})
    session.run("CmdStan" + SUFFIX, {})


def converge(session: Session) -> None:
    session.converge("drey", {})
    session.converge("CmdStan", {"metric": "diag"})


OPERATIONS = Suite(operations, measure_operation, gradient_tables.gradients, limit=120)
HARD_GRADIENTS = Suite(hard, beside_cmdstan, gradient_tables.gradients, limit=120)
HARD_RUNS = Suite(hard, converge, gradient_tables.convergence, limit=3600)
