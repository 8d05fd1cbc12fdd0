"""Published pharmacokinetic and epidemic models. Their programs and data are fetched from their authors."""

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pandas as pd
from bench.runner.cases import fetched
from bench.structured.posteriors import DATA, RSCRIPT, installed, write_stan_data, write_whole

Files = tuple[Path, Path]  # the program and the data

# CmdStan no longer reads the syntax of these programs. The stanc of StanHeaders 2.32 rewrites it.
CANONICALISE = """
js <- QuickJSR::JSContext$new(stack_size = 2^26)
js$source(system.file("stanc.js", package = "StanHeaders"))
out <- js$call("stanc", "model", paste(readLines("stdin", warn = FALSE), collapse = "\n"), as.array("print-canonical"))
if (is.null(out$result)) stop(out$errors) else cat(out$result)
"""


def stancon(folder: str) -> Path:
    return fetched("https://github.com/stan-dev/stancon_talks", "affbbcbcb2b260ce5d816f79a9e69a48a8a64fdb") / folder


def two_compartments() -> Files:
    """Margossian & Gillespie, "Differential equation based models in Stan", StanCon 2017."""
    folder = stancon("2017/Contributed-Talks/05_margossian/models/twoCpt")
    return folder / "twoCpt.stan", folder / "twoCpt.data.R"


def steady_state() -> Files:
    """Margossian, "Computing steady states with Stan's nonlinear algebraic solver", StanCon 2018."""
    folder = stancon("2018/Contributed-Talks/08_margossian")
    return folder / "model/SteadyState.stan", folder / "script/SteadyState.data.R"


def warfarin() -> Files:
    """Weber, "Solving ODEs in the wild", StanCon Helsinki 2018."""
    folder = stancon("2018-helsinki/Contributed-Talks/weber/stancon18-master")
    events = pd.read_csv(folder / "warfarin_data.txt", sep="\t", na_values=".")
    doses = events[events.amt.notna()]
    samples = events[events.amt.isna() & (events.dvid == 1) & (events.time >= 1)]
    data = {"J": len(doses), "dose": doses.amt, "weight": doses.wt, "ref": 5, "tlag_max": 1}
    data |= {"N": samples.groupby("id", sort=False).size(), "dv": samples.dv, "time": samples.time}
    return folder / "warfarin_pk_tlagMax.stan", write_stan_data("published/warfarin", data)


def switzerland() -> Files:
    """Grinsztajn, Semenova, Margossian & Riou (2021), Statistics in Medicine 40, 6209-6234."""
    repository = "https://github.com/charlesm93/disease_transmission_workflow"
    folder = fetched(repository, "dfceaa96e38e34c5be56551ceaecedd3679da82f")
    days = pd.read_csv(folder / "data/swiss_agg_data.csv")
    dates = {"tswitch": "2020-03-13", "t_survey_start": "2020-05-04", "t_survey_end": "2020-05-07"}
    data = {name: (days.date < date).sum() + 1 for name, date in dates.items()}
    data |= {"n_days": len(days), "t0": 0, "ts": np.arange(len(days)) + 1, "cases": days.report_dt}
    data |= {"N": 8_570_000, "n_infected_survey": 83, "n_tested_survey": 775}
    return folder / "stan_models/models_swiss/seir_forcing_survey.stan", write_stan_data("published/switzerland", data)


def hubei() -> Files:
    """An early version of Hauser et al. (2020), PLoS Medicine 17, e1003189: the one with a data file."""
    folder = fetched("https://github.com/jriou/covid_adjusted_cfr", "af900309bb5721d2d2d056b3c0f1e606c0d1ae9b")
    return folder / "models/model10.stan", folder / "posterior_samples/data_S_model10.R"


MODELS: dict[str, Callable[[], Files]] = {
    "pk_two_compartments": two_compartments,
    "pk_steady_state": steady_state,
    "pk_warfarin": warfarin,
    "covid_switzerland": switzerland,
    "covid_hubei": hubei,
}


def arguments(name: str) -> list[str]:
    original, data = MODELS[name]()
    program = DATA / "published" / f"{name}.stan"
    if not program.exists():
        text = re.sub(r'#include "(.*)"', lambda m: original.with_name(m[1]).read_text(), original.read_text())
        write_whole(program, subprocess.check_output([installed(RSCRIPT), "-e", CANONICALISE], input=text, text=True))
    return [str(program), "--data", str(data)]
