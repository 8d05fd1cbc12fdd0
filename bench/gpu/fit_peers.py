"""Fits a model with NumPyro's or BlackJAX's NUTS, with vectorised chains in f64 and otherwise their defaults.

Its arguments are the library, the model, the file for the monitored draws, and the other options as JSON. It prints
the result as JSON. The time runs from data on the host to draws on the host, so it leaves out imports.
"""

import importlib
import json
import sys
import time
from typing import Any

import jax
import numpy as np
import numpyro
from bench.gpu import models
from bench.runner import diagnostics
from numpyro.infer import MCMC, NUTS
from numpyro.infer.util import initialize_model


def sample_numpyro(model: models.Model, key: Any, chains: int, warmup: int, draws: int) -> tuple[Any, Any, Any]:
    """Returns the sites, the numbers of leapfrog steps and the divergences, each [chain, draw, ...]."""
    lengths = {"num_chains": chains, "num_warmup": warmup, "num_samples": draws}
    mcmc = MCMC(NUTS(model.function), **lengths, chain_method="vectorized", progress_bar=False)
    mcmc.run(key, extra_fields=("num_steps", "diverging"), **jax.device_put(model.data))
    statistics = mcmc.get_extra_fields(group_by_chain=True)
    return mcmc.get_samples(group_by_chain=True), statistics["num_steps"], statistics["diverging"]


def sample_blackjax(model: models.Model, key: Any, chains: int, warmup: int, draws: int) -> tuple[Any, Any, Any]:
    """Returns what sample_numpyro does. Each chain has Stan's windowed adaptation, and NumPyro's initial point."""
    import blackjax

    data = jax.device_put(model.data)
    initial_keys, chain_keys = jax.random.split(key, (2, chains))
    prepared = initialize_model(initial_keys, model.function, model_kwargs=data, dynamic_args=True)

    def run_chain(key: Any, position: Any, data: Any) -> tuple[Any, Any, Any]:
        potential = prepared.potential_fn(**data)
        constrain = prepared.postprocess_fn(**data)

        def log_density(position: Any) -> Any:
            return -potential(position)

        no_history = blackjax.adaptation.base.get_filter_adapt_info_fn()
        adaptation = blackjax.window_adaptation(blackjax.nuts, log_density, adaptation_info_fn=no_history)
        warmup_key, sampling_key = jax.random.split(key)
        (state, parameters), _ = adaptation.run(warmup_key, position, warmup)
        kernel = blackjax.nuts(log_density, **parameters)

        def transition(state: Any, key: Any) -> Any:
            state, info = kernel.step(key, state)
            return state, (constrain(state.position), info.num_integration_steps, info.is_divergent)

        return jax.lax.scan(transition, state, jax.random.split(sampling_key, draws))[1]

    return jax.jit(jax.vmap(run_chain, in_axes=(0, 0, None)))(chain_keys, prepared.param_info.z, data)


def main(library: str, name: str, file: str, text: str) -> None:
    options = json.loads(text)
    numpyro.enable_x64()
    importlib.import_module(library)
    model = models.build(name, options["size"])
    sample = {"numpyro": sample_numpyro, "blackjax": sample_blackjax}[library]

    began = time.perf_counter()
    key = jax.random.key(options["seed"])
    sites, steps, diverging = jax.device_get(sample(model, key, options["chains"], options["warmup"], options["draws"]))
    wall_seconds = time.perf_counter() - began

    np.save(file, diagnostics.select(diagnostics.varying(sites)))
    counts = {"leapfrogs": int(steps.sum()), "divergences": int(diverging.sum())}
    print(json.dumps({"wall_seconds": wall_seconds, **counts}))


if __name__ == "__main__":
    main(*sys.argv[1:])
