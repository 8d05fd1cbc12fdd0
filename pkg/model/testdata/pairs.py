"""Writes pairs.json: what NumPyro says of the models in docs/gallery/numpyro-examples.md.

Each model gets small made-up data and values of its latent sites that its prior draws. The file has these, and the sum of the log densities of
all sites, without Jacobians. Run it with NumPyro 0.21 or later: python pairs.py
"""

import json
import re
from pathlib import Path

import jax
import numpy as np
import numpyro
from numpyro.infer.util import log_density

numpyro.enable_x64()
here = Path(__file__).parent
page = (here / "../../../docs/gallery/numpyro-examples.md").read_text()
names = {}
exec("\n".join(re.findall(r"(?ms)^```python\n(.*?)^```$", page)), names)

rng = np.random.default_rng(1)
x = rng.normal(size=(6, 3)).round(3)
y = rng.normal(size=6).round(3)


def standardised(v):
    return (v - v.mean()) / v.std(ddof=1)


def codes(v):
    return np.unique(v, return_inverse=True)[1]


age = np.array([0.5, np.nan, -1.25, 0.75, np.nan, 1.5])
texts = {
    "pclass": ["1", "3", "2", "3", "1", "2"],
    "title": ["Mr", "Mrs", "Miss", "Master", "Mr", "Miss"],
    "sex": ["m", "f", "f", "m", "m", "f"],
}
survived = np.array([0, 1, 1, 0, 0, 1])
patient = ["b", "a", "c", "a", "b", "c"]
taste = ["good", "bad", "fair", "good", "good", "bad"]
levels = np.array([["bad", "fair", "good"].index(t) for t in taste])
count = np.array([3, 0, 0, 1, 5, 0])
trials = np.array([10, 4, 6, 8, 9, 3])

# For each model the data as a file has them, and what Python makes of them.
models = {
    "divorce": (
        {"marriage": x[:, 0], "age": x[:, 1], "divorce": y},
        (standardised(x[:, 0]), standardised(x[:, 1]), standardised(y)),
    ),
    "titanic": ({"age": age, "survived": survived, **texts}, (age, *map(codes, texts.values()), survived)),
    "decline": ({"patient": patient, "weeks": x[:, 0], "fvc": y}, (codes(patient), x[:, 0], 3, y)),
    "admissions": (
        {"dept": patient, "male": survived, "applications": trials, "admit": count},
        (codes(patient), survived, trials, 3, count),
    ),
    "batting": ({"at_bats": trials, "hits": count}, (trials, count)),
    "horseshoe": ({"x": x, "y": y}, (x, y)),
    "fishing": ({"x": x, "fish": count}, (x, count)),
    "curve": ({"x": x[:, 0], "y": y}, (x[:, 0], y)),
    "taste": ({"sugar": y, "taste": taste}, (y, levels)),
    "truncated": ({"high": 2.0, "x": y}, (2.0, y)),
    "survival": ({"drug": survived, "alive": survived == 0, "time": trials / 10}, (survived, survived == 0, trials / 10)),
    "volatility": ({"r": y}, (y,)),
}


def plain(v):
    v = np.asarray(v)
    return [plain(e) for e in v] if v.ndim else None if v != v and v.dtype.kind == "f" else v.item()


out = {}
for i, (name, (data, args)) in enumerate(models.items()):
    model = names[name]
    sites = numpyro.handlers.trace(numpyro.handlers.seed(model, i)).get_trace(*args)
    latent = {n: s["value"] for n, s in sites.items() if s["type"] == "sample" and not s["is_observed"]}
    density, _ = log_density(model, args, {}, latent)
    out[name] = {
        "data": {k: v if isinstance(v, list) else plain(v) for k, v in data.items()},
        "values": {k: plain(v) for k, v in latent.items()},
        "log_density": float(density),
    }
(here / "pairs.json").write_text(json.dumps(out, indent=1) + "\n")
