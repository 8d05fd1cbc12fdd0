"""Samples a model with NumPyro's vectorised NUTS, saves the draws, and prints the CPU seconds of each phase.

Its arguments are the model, its data file, the options as JSON, and the file for the draws. It calls the kernel as
MCMC(chain_method="vectorized") does, in blocks, so that one compilation serves both phases and they can be timed apart.
"""

import json
import sys
import time
from functools import partial
from pathlib import Path
from typing import Any

import jax
import numpy as np
import numpyro
import pandas as pd
from bench.scaling.models_numpyro import MODELS, Data
from jax._src import xla_bridge
from numpyro.infer import NUTS

BLOCK = 50  # transitions in a call; it divides the lengths of both phases


def read(path: Path) -> Data:
    """Factors become indices, in drey's order of levels: s2 precedes s10."""
    if path.suffix == ".json":
        return {name: np.asarray(x) for name, x in json.loads(path.read_text()).items()}
    columns = pd.read_csv(path).items()
    return {str(name): np.asarray(x if x.dtype.kind in "if" else x.str[1:].astype(int)) for name, x in columns}


def main(name: str, data: str, text: str, path: str) -> None:
    options = json.loads(text)
    if plugin := options.get("plugin"):
        xla_bridge.register_plugin("drey", library_path=plugin, priority=500)  # above jaxlib's own backend
    numpyro.enable_x64()
    numpyro.enable_validation(False)
    kernel = NUTS(partial(MODELS[name], read(Path(data))), max_tree_depth=(options.get("warmup_depth", 10), 10))

    def transition(state: Any, _: None) -> Any:
        state = kernel.sample(state, (), {})
        return state, (state.z, state.num_steps, state.diverging)

    start = time.process_time()
    keys = jax.random.split(jax.random.key(options["seed"]), options["chains"])
    state = jax.jit(lambda keys: kernel.init(keys, options["warmup"], None, (), {}))(keys)
    advance = jax.jit(lambda state: jax.lax.scan(transition, state, length=BLOCK)).lower(state).compile()
    compiled = time.process_time()
    for _ in range(options["warmup"] // BLOCK):
        state, _ = jax.block_until_ready(advance(state))
    warm, blocks = time.process_time(), []
    for _ in range(options["draws"] // BLOCK):
        state, block = jax.block_until_ready(advance(state))
        blocks.append(block)
    end = time.process_time()

    z, steps, diverging = jax.tree.map(lambda *parts: np.concatenate(parts).swapaxes(0, 1), *blocks)
    np.savez(path, **jax.jit(jax.vmap(jax.vmap(kernel.postprocess_fn((), {}))))(z))
    times = {"seconds": end - start, "compile_seconds": compiled - start, "sampling_seconds": end - warm}
    counts = {"steps": steps.sum(), "lane_steps": len(steps) * steps.max(axis=0).sum(), "divergences": diverging.sum()}
    print(json.dumps(times | {key: int(count) for key, count in counts.items()}))


if __name__ == "__main__":
    main(*sys.argv[1:])
