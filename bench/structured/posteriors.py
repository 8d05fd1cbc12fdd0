"""The benchmark's posteriors, and the files and arguments with which each tool reads them."""

import io
import json
import os
import subprocess
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import numpy as np
import pandas as pd
from bench.structured import simulate
from bench.structured.simulate import Array, StanData
from numpy.random import RandomState

HERE = Path(__file__).resolve().parent
BENCH = HERE.parent
OUT = BENCH / "out"
DATA = OUT / "data"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
CLIENTS = Path(os.environ.get("DREY_CLIENTS") or CACHE / "drey" / "clients")  # see integration/clients/setup.sh
RSCRIPT = CLIENTS / "r" / "bin" / "Rscript"
DATA_SEED = 1

Sites = Mapping[str, Array]  # draws by name, each [chain, draw, ...]


class NotInstalled(Exception):
    """A program that a measurement needs is missing, so the measurement is skipped."""


def installed(path: Path) -> Path:
    if not path.exists():
        raise NotInstalled(f"{path} does not exist")
    return path


def write_whole(path: Path, text: str) -> Path:
    """Writes a file that later runs reuse, so that an interruption can't leave half of it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    partial_file = path.with_suffix(".partial")
    partial_file.write_text(text)
    return partial_file.replace(path)


def write_stan_data(name: str, data: StanData) -> Path:
    return write_whole(DATA / f"{name}.json", json.dumps({key: np.asarray(x).tolist() for key, x in data.items()}))


@dataclass(frozen=True)
class Multilevel:
    """A generalised linear mixed model. drey fits its formula, and the peers a generic program with the same priors."""

    name: str
    table: Callable[[RandomState], pd.DataFrame]
    family: str
    predictors: tuple[str, ...]
    factors: tuple[str, ...]  # each has a random intercept
    slope: bool = False  # the only factor also has a correlated random slope of the only predictor
    program = "glmm"

    def csv(self) -> Path:
        path = DATA / f"{self.name}.csv"
        return path if path.exists() else write_whole(path, self.table(RandomState(DATA_SEED)).to_csv(index=False))

    def drey_arguments(self) -> list[str]:
        varying = f"1 + {self.predictors[0]}" if self.slope else "1"
        formula = "y ~ " + " + ".join([*self.predictors, *(f"({varying} | {name})" for name in self.factors)])
        priors = ["Intercept ~ Normal(0, 5)", "b ~ Normal(0, 5)", "sd ~ HalfNormal(2.5)"]
        priors += ["sigma ~ HalfNormal(2.5)"] * (self.family == "gaussian") + ["cor ~ LKJ(2)"] * self.slope
        return [formula, "--data", str(self.csv()), "--family", self.family, *(f"--prior={p}" for p in priors)]

    def stan_data(self, centred: bool) -> StanData:
        """Returns the data of stan/glmm.stan."""
        table = pd.read_csv(self.csv())
        levels = np.stack([pd.factorize(table[name], sort=True)[0] + 1 for name in self.factors])
        sizes = {"N": len(table), "K": len(self.predictors), "F": len(self.factors), "levels": levels.max(axis=1)}
        flags = {"binary": int(self.family == "bernoulli"), "slope": int(self.slope), "centred": int(centred)}
        columns = {"X": table[list(self.predictors)].to_numpy(float), "level": levels, "y": table["y"].to_numpy()}
        return sizes | flags | columns

    def measured(self, sites: Sites) -> list[Array]:
        """Returns the measured sites of the formula or of the generic program, in the same order for both."""
        if "intercepts" in sites:
            ends: Array = np.cumsum(self.stan_data(centred=False)["levels"])
            hyperparameters = [sites[name] for name in ("b", "Intercept", "sigma", "sds", "cor") if name in sites]
            effects = np.split(sites["intercepts"], ends[:-1], axis=2) + ([sites["slopes"]] if self.slope else [])
            return hyperparameters + effects
        names = [*self.predictors, "Intercept"] + ["sigma"] * (self.family == "gaussian")
        names += [f"sd_{name}" for name in self.factors] + [f"cor_{self.factors[0]}"] * self.slope
        effects = [sites[f"r_{name}"] for name in self.factors]
        return [sites[name] for name in names] + (list(np.moveaxis(effects[0], -1, 0)) if self.slope else effects)


@dataclass(frozen=True)
class Program:
    """A model that all tools but nutpie read from the Stan program of its name. drey gets the non-centred form."""

    name: str
    data: Callable[[RandomState], StanData]
    sites: tuple[str, ...]  # those that are measured; their meaning doesn't depend on the parameterisation

    @property
    def program(self) -> str:
        return self.name

    def drey_arguments(self) -> list[str]:
        data = write_stan_data(self.name, self.stan_data(centred=False))
        return [str(HERE / "stan" / f"{self.name}.stan"), "--data", str(data)]

    def stan_data(self, centred: bool) -> StanData:
        return self.data(RandomState(DATA_SEED)) | {"centred": int(centred)}

    def measured(self, sites: Sites) -> list[Array]:
        return [sites[name] for name in self.sites]


Posterior = Multilevel | Program


def insteval(_: RandomState) -> pd.DataFrame:
    """Reads lme4's InstEval: 73,421 ratings of 1,128 lecturers (d) in 14 departments by 2,972 students (s)."""
    script = 'write.csv(lme4::InstEval[c("y", "service", "s", "d", "dept")], row.names = FALSE)'
    table = pd.read_csv(io.BytesIO(subprocess.check_output([installed(RSCRIPT), "-e", script])))
    for name in ("s", "d", "dept"):
        table[name] = simulate.factor(pd.factorize(table[name], sort=True)[0])
    return table


def crossed(name: str, rows: int, users: int, items: int, family: str) -> Multilevel:
    table = partial(simulate.crossed, rows=rows, users=users, items=items, family=family)
    return Multilevel(name, table, family, ("x",), ("user", "item"))


def grouped(name: str, rows: int, groups: int, family: str, slope_sd: float | None) -> Multilevel:
    table = partial(simulate.grouped, rows=rows, groups=groups, slope_sd=slope_sd or 0.0, family=family)
    return Multilevel(name, table, family, ("x",), ("g",), slope=slope_sd is not None)


INSTEVAL = Multilevel("insteval", insteval, "gaussian", ("service",), ("s", "d"))
MRP_FACTORS = ("state", "age", "education", "ethnicity")
MRP_INTERACTIONS = ("age_education", "education_ethnicity", "age_ethnicity", "state_ethnicity", "state_age")

# The geometric means are over these.
SUITE: list[Posterior] = [
    INSTEVAL,
    Multilevel("insteval-dept", insteval, "gaussian", ("service",), ("s", "d", "dept")),
    crossed("crossed-logistic", 60_000, 6_000, 1_500, "bernoulli"),
    Program(
        "item-response",
        partial(simulate.item_response, persons=2_000, items=200, answers=25),
        ("mu", "sd_difficulty", "sd_discrimination", "ability", "difficulty", "log_discrimination"),
    ),
    grouped("slopes", 20_000, 5_000, "gaussian", slope_sd=0.3),
    grouped("funnel", 6_000, 1_000, "bernoulli", slope_sd=0.0),
    Program("bym2", partial(simulate.disease_map, side=50), ("alpha", "beta", "sigma", "rho", "phi", "effect")),
    Program("volatility", partial(simulate.volatility, days=3_000), ("mu", "phi", "sigma", "h")),
    Program("local-level", partial(simulate.local_level, days=3_000), ("tau", "sigma", "level")),
    Multilevel(
        "mrp", partial(simulate.survey, rows=10_000), "bernoulli", ("male", "income"), MRP_FACTORS + MRP_INTERACTIONS
    ),
    Multilevel(
        "rare-events",
        partial(simulate.rare_events, rows=40_000, clinics=2_000),
        "bernoulli",
        ("x", "treated"),
        ("clinic",),
    ),
    Program(
        "space-time",
        partial(simulate.space_time, side=20, periods=15),
        ("alpha", "rho", "sd_space", "sd_time", "sd_interaction", "space", "trend", "interaction"),
    ),
    grouped("many-levels", 300_000, 100_000, "gaussian", slope_sd=None),
]
MILLION = crossed("million", 1_000_000, 10_000, 10_000, "gaussian")
TEN_MILLION = crossed("ten-million", 10_000_000, 10_000, 10_000, "gaussian")
POSTERIORS = {posterior.name: posterior for posterior in [*SUITE, MILLION, TEN_MILLION]}
