"""Ten posteriors that were chosen after the transport map had been tuned, and before any of them was run.

They show how the default generalises, so don't tune on them, and don't replace one because of its result.
"""

import io
import os
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import numpy as np
import pandas as pd
from bench.structured import posteriors, simulate
from bench.structured.posteriors import BENCH, DATA, DATA_SEED, HERE, RSCRIPT, Sites
from bench.structured.simulate import Array, StanData
from numpy.random import RandomState

# Earlier releases have other default priors, so those that differ are given. They are about as wide as the defaults.
PRIORS = {
    "nested": "b ~ Normal(0, 3.5); Intercept ~ Normal(0, 3.5); sd ~ HalfNormal(3.5)",
    "three-slopes": "b ~ Normal(0, 30); Intercept ~ Normal(13, 20); sd ~ HalfNormal(30)",
    "ordinal": "b ~ Normal(0, 5); threshold ~ Normal(0, 5); sd ~ HalfNormal(2.5)",
    "negative-binomial": "b ~ Normal(0, 8); Intercept ~ Normal(2, 4); sd ~ HalfNormal(5); zi ~ Beta(1, 1)",
    "student": "b ~ Normal(0, 2); Intercept ~ Normal(3.4, 1); sd ~ HalfNormal(1)",
    "varying-sigma": "IQ ~ Normal(0, 10); SES ~ Normal(0, 2); Intercept ~ Normal(40, 20); sd_class ~ HalfNormal(20); "
    "sigma_IQ ~ Normal(0, 1); sigma_Intercept ~ Normal(2, 2.5); sd_sigma_class ~ HalfNormal(2.5)",
}


@dataclass(frozen=True)
class Holdout:
    """A posterior that only drey samples."""

    name: str
    arguments: Callable[[str], list[str]]  # writes the files for a posterior of this name
    sites: tuple[str, ...]  # those that are measured

    def drey_arguments(self) -> list[str]:
        return self.arguments(self.name)

    def measured(self, sites: Sites) -> list[Array]:
        return [sites[name] for name in self.sites]


def from_r(expression: str) -> pd.DataFrame:
    script = f"write.csv({expression}, row.names = FALSE)"
    return pd.read_csv(io.BytesIO(subprocess.check_output([posteriors.installed(RSCRIPT), "-e", script])))


def formula(text: str, family: str, table: Callable[[], pd.DataFrame], name: str) -> list[str]:
    path = DATA / f"{name}.csv"
    if not path.exists():
        posteriors.write_whole(path, table().to_csv(index=False))
    return [text, "--data", str(path), "--family", family, *(f"--prior={p}" for p in PRIORS[name].split("; "))]


def r_formula(text: str, family: str, expression: str) -> Callable[[str], list[str]]:
    return partial(formula, text, family, partial(from_r, expression))


def stan(data: Callable[[], StanData], name: str) -> list[str]:
    return [str(HERE / "stan" / f"{name}.stan"), "--data", str(posteriors.write_stan_data(name, data()))]


def exported(name: str) -> list[str]:
    """Exports a model of holdout_python.py, in a process of its own because the libraries take much memory."""
    path = DATA / f"{name}.drey"
    if not path.exists():
        posteriors.installed(RSCRIPT)
        DATA.mkdir(parents=True, exist_ok=True)
        environment = os.environ | {"PYTHONPATH": str(BENCH.parent / "python"), "JAX_ENABLE_X64": "1"}
        command = [sys.executable, "-m", f"{__name__}_python", name, str(path)]
        subprocess.run(command, check=True, env=environment, cwd=BENCH.parent)
    return [str(path)]


def nested_pupils() -> pd.DataFrame:
    """10,000 pupils in 1,200 rooms in 300 schools in 25 districts, of unequal sizes."""
    rng = RandomState(DATA_SEED)
    room = simulate.memberships(rng, 10_000, 1_200, 0.5)
    school = simulate.memberships(rng, 1_200, 300, 0.5)[room]
    district = simulate.memberships(rng, 300, 25, 0.8)[school]
    x, factors = simulate.covariate(rng, len(room)), {"district": district, "school": school, "room": room}
    predictor = 0.5 * x
    for codes, sd in zip(factors.values(), (0.5, 0.2, 0.7), strict=True):
        predictor += rng.normal(0, sd, codes.max() + 1)[codes]
    columns = {"y": simulate.outcome(rng, predictor, "gaussian"), "x": x}
    return pd.DataFrame(columns | {name: simulate.factor(codes) for name, codes in factors.items()})


def driver_deaths() -> StanData:
    table = from_r("data.frame(y = log(c(UKDriverDeaths)), month = c(cycle(UKDriverDeaths)))")
    return {"T": len(table), "y": table["y"], "month": table["month"]}


def prevalence_map(side: int = 40, rho: float = 0.95, sigma: float = 0.8) -> StanData:
    """Binomial counts in the areas of a grid, from a proper CAR field."""
    rng = RandomState(DATA_SEED)
    graph, _ = simulate.grid_field(rng, side)
    adjacency = np.zeros((side**2, side**2))
    adjacency[graph["node1"] - 1, graph["node2"] - 1] = adjacency[graph["node2"] - 1, graph["node1"] - 1] = 1
    degree = adjacency.sum(axis=1)
    field = sigma * np.linalg.solve(np.linalg.cholesky(np.diag(degree) - rho * adjacency).T, rng.normal(size=side**2))
    x, trials = simulate.covariate(rng, side**2), 5 + rng.poisson(25, side**2)
    y = rng.binomial(trials, 1 / (1 + np.exp(1 - 0.3 * x - field)))
    eigenvalues = np.linalg.eigvalsh(adjacency / np.sqrt(np.outer(degree, degree))).round(10)
    return graph | {"degree": degree, "eigenvalues": eigenvalues, "x": x, "trials": trials, "y": y}


HOLDOUT = [
    Holdout(
        "nested",
        partial(formula, "y ~ x + (1 | district) + (1 | school) + (1 | room)", "gaussian", nested_pupils),
        ("x", "Intercept", "sigma", "sd_district", "sd_school", "sd_room", "r_district", "r_school", "r_room"),
    ),
    Holdout(
        "three-slopes",
        r_formula(
            "MathAch ~ SES + Minority + Sex + (1 + SES + Minority + Sex | School)", "gaussian", "nlme::MathAchieve"
        ),
        ("SES", "Minority", "Sex", "Intercept", "sigma", "sd_School", "cor_School", "r_School"),
    ),
    Holdout(
        "ordinal",
        r_formula(
            "y ~ Anger + Gender + btype + situ + (1 | id) + (1 | item)",
            "cumulative",
            'transform(subset(lme4::VerbAgg, mode == "do"), y = as.integer(resp))',
        ),
        ("Anger", "Gender", "btype", "situ", "threshold", "sd_id", "sd_item", "r_id", "r_item"),
    ),
    Holdout(
        "negative-binomial",
        r_formula(
            "y ~ fed + amd + rack + status + (1 | popu) + (1 + fed | gen)",
            "zero_inflated_negbinomial",
            "transform(lme4::Arabidopsis, y = total.fruits, fed = as.integer(nutrient == 8))",
        ),
        ("fed", "amd", "rack", "status", "Intercept", "shape", "zi", "sd_popu", "sd_gen", "cor_gen", "r_popu", "r_gen"),
    ),
    Holdout(
        "student",
        r_formula("protein ~ Time + Diet + (1 + Time | Cow)", "student", "nlme::Milk"),
        ("Time", "Diet", "Intercept", "sigma", "nu", "sd_Cow", "cor_Cow", "r_Cow"),
    ),
    Holdout(
        "varying-sigma",
        r_formula("lang ~ IQ + SES + (1 | class); sigma ~ IQ + (1 | class)", "gaussian", "MASS::nlschools"),
        ("IQ", "SES", "Intercept", "sigma_IQ", "sigma_Intercept")
        + ("sd_class", "sd_sigma_class", "r_class", "r_sigma_class"),
    ),
    Holdout("growth", exported, ("mean", "sd", "sigma", "power", "curve")),
    Holdout("dynamic-regression", exported, ("alpha", "tau", "sigma", "beta")),
    Holdout(
        "linear-trend",
        partial(stan, driver_deaths),
        ("sd_level", "sd_slope", "sigma", "season", "level", "slope"),
    ),
    Holdout("proper-car", partial(stan, prevalence_map), ("alpha", "beta", "sigma", "rho", "phi")),
]
