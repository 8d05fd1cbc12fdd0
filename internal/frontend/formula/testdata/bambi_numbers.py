"""Writes bambi.json: made-up data, and what Bambi makes of formulas with its own priors.

For each formula there is its log density at some points, by the names that drey gives the parameters. With --fit there are the means and
standard deviations of the first 25 posteriors, too, which take some minutes; without it those of the file stay.
"""

import json
import logging
import re
import sys
from pathlib import Path
from typing import Any

import arviz as az
import bambi as bmb
import jax
import numpy as np
import pandas as pd
import pymc as pm

# Bambi's formula and family; drey's formula where it is another. Priors are given where drey's follow the data's scale and Bambi's don't.
UNIT = "; prior Intercept ~ Normal(0, 2.5)"
CASES = [
    ("y ~ 1", "gaussian", ""),
    ("y ~ x", "gaussian", ""),
    ("y ~ 0 + a", "gaussian", ""),
    ("y ~ x * z", "gaussian", ""),
    ("y ~ a * b", "gaussian", ""),
    ("y ~ a * x + np.log(z)", "gaussian", ""),
    ("y ~ x + I(x ** 2)", "gaussian", ""),
    ("y ~ x + (1 | g)", "gaussian", ""),
    ("y ~ x + (1 + x | g)", "gaussian", "y ~ x + (1 + x || g)"),
    ("y ~ 1 + (1 | g) + (1 | a)", "gaussian", ""),
    ("y ~ bs(x, df=4)", "gaussian", ""),
    ("y ~ x + a", "t", ""),
    ("yes ~ x + a", "bernoulli", ""),
    ("yes ~ a * x", "bernoulli", ""),
    ("yes ~ z + (1 | g)", "bernoulli", ""),
    ("yes ~ x + b", "bernoulli(probit)", ""),
    ("yes ~ x", "bernoulli(cloglog)", ""),
    ("p(wins, games) ~ x + (1 | g)", "binomial", ""),
    ("p(wins, games) ~ x", "beta_binomial", ""),
    ("p(wins, games) ~ x", "zero_inflated_binomial", ""),
    ("count ~ x + a + offset(np.log(z))", "poisson", ""),
    ("count ~ x + (1 | g)", "negativebinomial", ""),
    ("count ~ x", "zero_inflated_poisson", ""),
    ("count ~ x", "zero_inflated_negativebinomial", ""),
    ("count ~ b", "hurdle_poisson", ""),
    ("count ~ x", "hurdle_negativebinomial", ""),
    ("share ~ x + b", "beta", ""),
    ("size ~ x", "gamma(log)", "size ~ x" + UNIT),
    ("size ~ x", "weibull", "size ~ x" + UNIT),
    ("size ~ b", "exponential", "size ~ b" + UNIT),
    ("size ~ x", "wald(log)", "size ~ x" + UNIT),
    ("size ~ 1", "lognormal", "size ~ 1; prior sigma ~ HalfNormal(1)" + UNIT),
    ("spent ~ x", "hurdle_gamma", "spent ~ x" + UNIT),
    ("y ~ x; sigma ~ b", "gaussian", "y ~ x; sigma ~ b; prior sigma_Intercept ~ Normal(0, 1)"),
    ("censored(size, status) ~ x", "weibull", "size | cens(status) ~ x" + UNIT),
    ("a ~ x", "categorical", ""),
]
FITTED = 25  # JAX has no gradient of the next one
OTHERS = {"alpha": "shape", "lam": "shape", "kappa": "phi"}


def made_up(n: int = 90) -> pd.DataFrame:
    r = np.random.default_rng(1)
    g, x = np.arange(n) % 6, r.normal(0.7, 1, n)
    eta = 0.4 * x + r.normal(0, 0.5, 6)[g]
    games, size = r.integers(3, 12, n), r.gamma(3, np.exp(eta) / 3)
    columns = {
        "x": x, "z": r.uniform(1, 4, n), "a": r.choice(list("pqr"), n), "b": r.choice(list("uv"), n), "g": np.array(list("ABCDEF"))[g],
        "y": 2 + eta + r.normal(0, 1, n), "yes": r.binomial(1, 1 / (1 + np.exp(-eta))), "games": games,
        "wins": r.binomial(games, 1 / (1 + np.exp(-eta))) * (r.random(n) < 0.85), "count": r.poisson(3 * size) * (r.random(n) < 0.8),
        "share": r.beta(4 * np.exp(eta), 4), "size": size, "spent": size * (r.random(n) < 0.7), "status": r.choice(["none", "right"], n, p=[0.8, 0.2]),
    }  # fmt: skip
    return pd.DataFrame(columns).round(3)


def made(formula: str, asked: str, ours: str, data: pd.DataFrame, centred: bool) -> bmb.Model:
    family, _, link = asked.rstrip(")").partition("(")
    priors = {"Intercept": bmb.Prior("Normal", mu=0, sigma=2.5)} if UNIT in ours else None
    return bmb.Model(bmb.Formula(*formula.split("; ")), data, family=family, link=link or None, priors=priors, noncentered=not centred)


def renamed(values: dict[str, Any], family: str) -> dict[str, Any]:
    """Returns values of Bambi's parameters, whose own dimensions are the last ones, by drey's names."""
    out: dict[str, Any] = {}
    for name, x in sorted(values.items()):
        _, bar, group = name.partition("|")
        if bar:
            site = ("sd_" if group.endswith("_sigma") else "r_") + group.removesuffix("_sigma")
            out[site] = np.stack([out[site], x], -1) if site in out else x
        elif name == "psi":
            out["hu" if family.startswith("hurdle") else "zi"] = 1 - x
        elif family == "categorical":
            out |= {f"{level}_{name}": x[..., k] for k, level in enumerate("qr")}
        else:
            out[OTHERS.get(name, re.sub(r"np\.|, df ?= ?4", "", name).replace(" ** ", "^"))] = x
    return out


def points(model: bmb.Model, family: str) -> list[dict[str, Any]]:
    """Returns the log density at some points. An intercept is that in the middle of the data, less its prior's mean."""
    inner, r, out = model.backend.model, np.random.default_rng(2), []
    inner = pm.model.transform.conditioning.remove_value_transforms(inner)
    density, shapes = inner.compile_logp(jacobian=False, mode="FAST_COMPILE"), inner.eval_rv_shapes()
    for _ in range(3):
        values, ours = {}, {}
        for rv in inner.free_RVs:
            positive = rv.name in ("sigma", "nu", "psi", *OTHERS) or rv.name.endswith("_sigma")
            shape = tuple(shapes[rv.name])
            ours[rv.name] = values[rv.name] = np.asarray(r.uniform(0.3, 0.95, shape) if positive else r.normal(0, 0.3, shape)).round(3)
            if rv.name == "Intercept" and family in ("gaussian", "t"):
                values[rv.name] = np.asarray(values[rv.name] + model.response_term.data.mean())
        out.append({"at": {k: np.ravel(x).tolist() for k, x in renamed(ours, family).items()}, "log_density": float(density(values))})
    return out


def posterior(model: bmb.Model, family: str) -> dict[str, Any]:
    """Returns of each parameter the means and standard deviations of its elements, with their Monte Carlo errors."""
    drawn = model.fit(inference_method="numpyro", chains=1, draws=3000, tune=700, random_seed=1, target_accept=0.95, progressbar=False)
    out = {}
    for name, x in renamed({k: v.values for k, v in drawn.posterior.data_vars.items()}, family).items():
        each = np.moveaxis(x.reshape(2, x.shape[1] // 2, -1), -1, 0)
        out[name] = [[round(float(v), 6) for v in (e.mean(), az.mcse(e), e.std(ddof=1), az.mcse(e, method="sd"))] for e in each]
    return out


def main() -> None:
    jax.config.update("jax_enable_x64", True)
    logging.disable(logging.WARNING)
    path, data = Path(__file__).with_name("bambi.json"), made_up()
    known = {c["formula"]: c for c in json.loads(path.read_text())["cases"]} if path.exists() else {}
    for number, (theirs, asked, ours) in enumerate(CASES):
        family = asked.partition("(")[0]
        case = known.setdefault(text := f"{ours or theirs}; family {asked}", {"formula": text})
        if "points" not in case:
            model = made(theirs, asked, ours, data, True)
            model.build()
            case["points"] = points(model, family)
        if "--fit" in sys.argv and number < FITTED and "posterior" not in case:
            case["posterior"] = posterior(made(theirs, asked, ours, data, False), family)
        path.write_text(json.dumps({"bambi": bmb.__version__, "data": data.to_dict("list"), "cases": list(known.values())}, separators=(",", ":")) + "\n")
        print(text, flush=True)


if __name__ == "__main__":
    main()
