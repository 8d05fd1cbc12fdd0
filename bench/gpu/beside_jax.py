"""Samples a NumPyro model through drey's Python package, after JAX has taken the GPU with its default preallocation.

Its arguments are the engine, and a directory for the runs `engine` and `wasm`. It prints JAX's memory as JSON.
"""

import json
import os
import sys
from pathlib import Path

import jax
import numpyro
from bench.gpu import models

import drey

ALLOCATOR_VARIABLES = ("XLA_PYTHON_CLIENT_", "XLA_CLIENT_")  # prefixes; JAX reads them when it opens a device


def main(engine: str, directory: str) -> None:
    for name in list(os.environ):
        if name.startswith(ALLOCATOR_VARIABLES):
            del os.environ[name]
    numpyro.enable_x64()
    model = models.build("tennis", 0.01)
    data = jax.block_until_ready(jax.device_put(model.data))
    device = jax.devices()[0]
    memory = device.memory_stats() or {}
    if engine == "xla:cuda" and device.platform != "gpu":
        sys.exit(f"JAX holds no GPU: its device is {device}")

    options = {"kernel": "nuts", "chains": 8, "warmup": 300, "draws": 500, "progress": False}
    drey.sample(model.function, **data, **options, engine=engine, seed=1, dir=Path(directory, "engine"))
    drey.sample(model.function, **data, **options, engine="wasm", seed=2, dir=Path(directory, "wasm"))
    if data["y"].sum() != model.data["y"].sum():
        sys.exit("JAX's arrays have changed")
    print(json.dumps({"jax_platform": device.platform, "jax_bytes": memory.get("pool_bytes")}))


if __name__ == "__main__":
    main(*sys.argv[1:])
