"""Writes optimisers.json: where each of numpyro.optim is after 20 steps of size 0.01 down the sum of x^4/4 from (3, -0.5), and SM3 from a matrix."""

import json

import jax.numpy as jnp
import numpyro
from numpyro import optim

numpyro.enable_x64()
RATE = 0.01
rules = {
    "adam": optim.Adam(RATE),
    "clipped-adam": optim.ClippedAdam(RATE),
    "adagrad": optim.Adagrad(RATE),
    "rmsprop": optim.RMSProp(RATE),
    "rmsprop-momentum": optim.RMSPropMomentum(RATE),
    "momentum": optim.Momentum(RATE, 0.9),
    "sgd": optim.SGD(RATE),
    "sm3": optim.SM3(RATE),
}


def end(rule: optim._NumPyroOptim, start: list) -> list[float]:
    state = rule.init(jnp.array(start))
    for _ in range(20):
        state = rule.update(rule.get_params(state) ** 3, state)
    return rule.get_params(state).ravel().tolist()


ends = {name: end(rule, [3.0, -0.5]) for name, rule in rules.items()}
ends["sm3 of a matrix"] = end(rules["sm3"], [[3.0, -0.5, 1.0], [0.2, 2.0, -1.5]])
print(json.dumps({"source": f"optimisers.py with NumPyro {numpyro.__version__}", "ends": ends}, indent=1))
