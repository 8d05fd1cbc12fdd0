"""Fits a model with the NUTS of NumPyro, BlackJAX or nutpie, until the monitored parameters have converged.

Its arguments are the library, the model, the file for the monitored draws, and the other options as JSON. It builds the
model and prints a line. Once its standard input is closed, it fits, and prints its progress as JSON after each batch of
draws. The time runs from data on the host to draws on the host, without the diagnostics. At the limit SIGALRM ends it.
"""

import importlib
import json
import os
import signal
import sys
import time
from collections.abc import Iterator
from typing import Any

import jax
import numpy as np
import numpyro
from bench.gpu import fit_cores, models, runs
from bench.gpu.fit_cores import BATCH, Batch, strongly_typed
from bench.gpu.model_parts import Model
from bench.runner import diagnostics
from bench.runner.records import converged
from numpyro.infer import NUTS
from numpyro.infer.util import initialize_model

CHECK_GROWTH = 1.1  # of the draws between two checks, so a peer draws about 5 % more than it must


def sample_numpyro(model: Model, key: Any, chains: int, warmup: int) -> Iterator[Batch]:
    """Yields the batches of vectorised chains.

    Unlike in MCMC.run, the data are arguments of the compiled program, so XLA spends no time on folding constants.
    """
    data = jax.device_put(model.data)
    kernel = NUTS(model.function)
    keys = jax.random.split(key, chains)
    state = jax.jit(lambda data: kernel.init(keys, warmup, model_args=(), model_kwargs=data))(data)

    @jax.jit
    def advance(state: Any, data: Any) -> Any:
        constrain = jax.vmap(kernel.postprocess_fn((), data))

        def transition(state: Any, _: None) -> Any:
            state = kernel.sample(state, (), data)
            return state, (constrain(state.z), {"leapfrogs": state.num_steps, "divergences": state.diverging})

        return jax.lax.scan(transition, state, length=BATCH)

    state = strongly_typed(state)
    for _ in range(warmup // BATCH):
        state, _ = advance(state, data)
    while True:
        state, batch = advance(state, data)
        yield batch


def sample_blackjax(model: Model, key: Any, chains: int, warmup: int) -> Iterator[Batch]:
    """Yields what sample_numpyro does. Each chain has Stan's windowed adaptation, and NumPyro's initial point."""
    import blackjax

    data = jax.device_put(model.data)
    initial_keys, warmup_keys, keys = jax.random.split(key, (3, chains))
    prepared = initialize_model(initial_keys, model.function, model_kwargs=data, dynamic_args=True)

    def log_density(data: Any) -> Any:
        return lambda position: -prepared.potential_fn(**data)(position)

    def adapt(key: Any, position: Any, data: Any) -> Any:
        no_history = blackjax.adaptation.base.get_filter_adapt_info_fn()
        adaptation = blackjax.window_adaptation(blackjax.nuts, log_density(data), adaptation_info_fn=no_history)
        return adaptation.run(key, position, warmup)[0]

    def advance_chain(key: Any, state: Any, parameters: Any, data: Any) -> Any:
        kernel = blackjax.nuts(log_density(data), **parameters)
        constrain = prepared.postprocess_fn(**data)

        def transition(carry: Any, _: None) -> Any:
            key, step_key = jax.random.split(carry[0])
            state, info = kernel.step(step_key, carry[1])
            counts = {"leapfrogs": info.num_integration_steps, "divergences": info.is_divergent}
            return (key, state), (constrain(state.position), counts)

        return jax.lax.scan(transition, (key, state), length=BATCH)

    state, parameters = jax.jit(jax.vmap(adapt, in_axes=(0, 0, None)))(warmup_keys, prepared.param_info.z, data)
    advance = jax.jit(jax.vmap(advance_chain, in_axes=(0, 0, 0, None), out_axes=(0, 1)))
    while True:
        (keys, state), batch = advance(keys, state, parameters, data)
        yield batch


def main(library: str, name: str, file: str, text: str) -> None:
    options = json.loads(text)
    numpyro.enable_x64(options["precision"] == "f64")
    jax.config.update("jax_default_matmul_precision", "highest")  # TF32 has too few bits for a log density
    samplers = {"numpyro": sample_numpyro, "blackjax": sample_blackjax}
    if options.get("threads"):
        samplers = {"numpyro": fit_cores.sample_numpyro, "nutpie": fit_cores.sample_nutpie}
        jax.config.update("jax_num_cpu_devices", options["chains"])
        jax.config.update("jax_cpu_enable_async_dispatch", library != "nutpie")  # its threads compute for themselves
    importlib.import_module(library)
    model = models.build(name, options["size"])
    sample = samplers[library]
    print("ready", flush=True)
    sys.stdin.read()

    progress = {"wall_seconds": 0.0, "draws": 0}
    monitored = []
    checked = 0.0
    batches = None
    while progress["draws"] < options["most_draws"]:
        signal.setitimer(signal.ITIMER_REAL, max(options["limit"] - progress["wall_seconds"], 1e-6))
        began = time.perf_counter()
        batches = batches or sample(model, jax.random.key(options["seed"]), options["chains"], options["warmup"])
        sites, counts = jax.device_get(next(batches))
        progress["wall_seconds"] += time.perf_counter() - began
        signal.setitimer(signal.ITIMER_REAL, 0)

        progress["draws"] += BATCH
        progress |= {key: progress.get(key, 0) + int(values.sum()) for key, values in counts.items()}
        print(json.dumps(progress), flush=True)
        by_chain = {site: np.swapaxes(values, 0, 1) for site, values in sites.items()}
        monitored.append(runs.select(by_chain, name))
        draws = np.concatenate(monitored, axis=1)
        if progress["draws"] >= CHECK_GROWTH * checked:
            checked = progress["draws"]
            if converged(diagnostics.diagnose(draws)):
                break
    np.save(file, draws)
    os._exit(0)  # nutpie's threads are still sampling


if __name__ == "__main__":
    main(*sys.argv[1:])
