"""Writes arviz.json: what ArviZ 0.23.4 makes of the runs beside this file, with log likelihoods from SciPy 1.17.1.

Usage: python reference.py DREY, which is the command of drey. The models are three of bikes hired on 32 days, two of them masked:

    counts     a ~ Normal(0, 3), b ~ Normal(0, 1), hires ~ Poisson(exp(a + b·temperature/10))
    dispersed  phi ~ Gamma(2, 0.1), hires ~ NegativeBinomial2(exp(…), phi)
    effects    sigma ~ HalfNormal(1), z[day] ~ Normal(0, 1), y ~ Poisson(exp(… + sigma·z))
"""

import io
import json
import pathlib
import subprocess
import sys

import arviz as az
import numpy as np
import pandas as pd
from scipy import stats

here = pathlib.Path(__file__).parent
days = pd.read_csv(here / "hires.csv")
seen, x, y = (days[k].to_numpy() for k in ("seen", "temperature", "hires"))


def posterior(run):
    text = subprocess.run([sys.argv[1], "export", here / run, "--format", "csv"], capture_output=True, check=True).stdout
    table = pd.read_csv(io.BytesIO(text), float_precision="round_trip")
    draws = {k: table[k].to_numpy().reshape(2, 60) for k in table.columns[2:] if "[" not in k}
    vector = [k for k in table if k.startswith("z[")]
    if vector:
        draws["z"] = table[vector].to_numpy().reshape(2, 60, -1)
    return draws


def log_likelihood(run, p):
    mean = np.exp(p["a"][..., None] + p["b"][..., None] * x / 10 + (p["sigma"][..., None] * p["z"] if "z" in p else 0))
    if run == "dispersed":
        phi = p["phi"][..., None]
        return stats.nbinom.logpmf(y, phi, phi / (phi + mean))
    return stats.poisson.logpmf(y, mean)


data, out = {}, {}
for run in ("counts", "dispersed", "effects"):
    p = posterior(run)
    data[run] = az.from_dict(posterior=p, log_likelihood={"y": log_likelihood(run, p)[..., seen == 1]})
    loo, waic = az.loo(data[run], pointwise=True), az.waic(data[run], pointwise=True)
    out[run] = {
        "elpd_loo": loo.elpd_loo, "se": loo.se, "p_loo": loo.p_loo, "good_k": loo.good_k,
        "loo_i": loo.loo_i.values.tolist(), "pareto_k": loo.pareto_k.values.tolist(),
        "elpd_waic": waic.elpd_waic, "waic_se": waic.se, "p_waic": waic.p_waic, "waic_i": waic.waic_i.values.tolist(),
    }
for run, row in az.compare(data, method="pseudo-BMA").iterrows():
    out[run] |= {"rank": int(row["rank"]), "elpd_diff": row["elpd_diff"], "dse": row["dse"], "pseudo_bma": row["weight"]}
(here / "arviz.json").write_text(json.dumps(out, indent=1, default=float) + "\n")
