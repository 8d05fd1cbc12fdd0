"""The default's CPU time to an ESS of 400, against that of the best kernel chosen by hand."""

import math
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial

import numpy as np
from bench.peers import program_data, recipe
from bench.runner import cases, comparisons
from bench.runner.cases import Model
from bench.runner.records import TARGET_ESS
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.structured import posteriors
from bench.structured.posteriors import BENCH, DATA, grouped, write_stan_data

BUILT_IN = """eight-schools-centred baseball berkeley linear-regression rating-curve proportions fishing horseshoe
    motorcycle toy-mixture capture-recapture random-walk ar2 var2""".split()
POSTERIORDB = """pilots-pilots arK-arK earnings-logearn_interaction mesquite-logmesquite nes2000-nes dogs-dogs
    gp_pois_regr-gp_pois_regr hmm_example-hmm_example seeds_data-seeds_model rats_data-rats_model
    radon_mn-radon_variable_intercept_slope_centered wells_data-wells_interaction_model""".split()
SLOW_PROGRAMS = ("dosing", "gp", "learning", "logistic-groups", "logistic-regression")
ROWS = [(rows, columns) for rows in (10_000, 30_000, 100_000) for columns in (3, 10, 50)] + [(1_000_000, 3)]


@dataclass(frozen=True)
class Contest(Model):
    kernels: tuple[str, ...] = ("nuts", "split", "chees", "mams", "laps")  # the likely winner first
    short: bool = False  # 2 chains of 500 draws


def stan(name: str) -> list[str]:
    data = write_stan_data(f"programs/{name}", program_data.stan_data(name))
    return [str(BENCH / "peers" / "stan" / f"{name}.stan"), "--data", str(data)]


def logistic(rows: int, columns: int) -> list[str]:
    x, y, _ = recipe.logistic_regression(rows, columns)
    predictors, data = {f"x{j}": x[:, j] for j in range(1, columns)}, DATA / f"logistic-{rows}x{columns}.npz"
    DATA.mkdir(parents=True, exist_ok=True)
    np.savez(data, y=y, **predictors)
    return ["y ~ " + " + ".join(predictors), "--data", str(data), "--family", "bernoulli"]


def contests() -> Iterator[Contest]:
    for family in ("gaussian", "bernoulli"):
        for levels in (20, 60, 197):
            model = grouped(f"{family}-{levels}-levels", 10 * levels, levels, family, slope_sd=None)
            yield Contest(model.name, model.drey_arguments)
    yield from (Contest(name, partial(list, [name])) for name in BUILT_IN)
    yield from (Contest(name, partial(cases.posteriordb_arguments, *name.split("-"))) for name in POSTERIORDB)
    for name in program_data.DATA:
        yield Contest(f"stan-{name}", partial(stan, name), (), ("nuts", "split", "laps"), name in SLOW_PROGRAMS)
    for rows, columns in ROWS:
        arguments = partial(logistic, rows, columns)
        yield Contest(f"logistic-{rows}x{columns}", arguments, (), ("split", "surrogate", "nuts"), short=True)
    # NUTS is at least 12 times slower on each of these.
    yield from (Contest(model.name, model.drey_arguments, (), ("split",), short=True) for model in posteriors.SUITE)


def measure(session: Session) -> None:
    """A kernel is killed once even independent draws could not make it the best."""
    assert isinstance(session.case, Contest)
    chains, draws = (2, 500) if session.case.short else (4, 1000)
    length, best = {"chains": chains, "draws": draws}, math.inf
    for kernel in session.case.kernels:
        result = session.run("drey", length | {"kernel": kernel}, within=1.2 * best * chains * draws / TARGET_ESS)
        best = min(best, comparisons.cost(result))
    session.run("drey", length)


SUITE = Suite(lambda: list(contests()), measure, comparisons.regret, limit=60)
