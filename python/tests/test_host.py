"""An export leaves the GPU to drey's sampler, and the user's JAX as it was.

A plugin of the test's own stands in for CUDA's: it reads the same variable at that time, and has the default device.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

_PLUGIN = """
import os
import jax
from jax._src import xla_bridge

preallocate = "not started"

def initialize():
    global preallocate
    preallocate = os.getenv("XLA_PYTHON_CLIENT_PREALLOCATE")
    xla_bridge.register_backend_factory("standin", xla_bridge.make_cpu_client, priority=500)
"""

_SCRIPT = """
import json, os, sys, tempfile
import jax, jax.numpy as jnp, numpyro, numpyro.distributions as dist
import drey.numpyro, drey_export
from drey import models, process
from jax_plugins import standin

on_import, on_cpu = standin.preallocate, []
jax.config.update("jax_enable_x64", True)

def is_on(backend):
    return jnp.ones(2).device.client is jax.devices(backend)[0].client

def model():
    with jax.ensure_compile_time_eval():
        on_cpu.append(is_on("cpu"))
    numpyro.sample("x", dist.Normal())

with tempfile.TemporaryDirectory() as folder:
    if sys.argv[1] == "file":
        drey_export.numpyro_model(model, (), {}, os.path.join(folder, "model.drey"))
    else:
        with models.running():
            numpyro.handlers.seed(model, 0)()
print(json.dumps({
    "on_import": on_import,
    "preallocate": standin.preallocate,
    "on_cpu": all(on_cpu),
    "afterwards": [os.getenv("XLA_PYTHON_CLIENT_PREALLOCATE"), is_on("standin")],
    "path": process._plugin_path().split(os.pathsep),
}))
"""


@pytest.mark.parametrize(("how", "chosen"), [("file", None), ("check", None), ("check", "true")])
def test_export_leaves_the_gpu_free(tmp_path: Path, how: str, chosen: str | None) -> None:
    (tmp_path / "jax_plugins").mkdir()
    (tmp_path / "jax_plugins" / "standin.py").write_text(_PLUGIN)
    env = {name: x for name, x in os.environ.items() if name not in ("JAX_PLATFORMS", "XLA_PYTHON_CLIENT_PREALLOCATE")}
    env["PYTHONPATH"] = os.pathsep.join([str(tmp_path), str(Path(__file__).parents[1])])
    if chosen:
        env["XLA_PYTHON_CLIENT_PREALLOCATE"] = chosen
    out = subprocess.run([sys.executable, "-c", _SCRIPT, how], env=env, stdout=subprocess.PIPE, text=True, check=True)
    seen: dict[str, Any] = json.loads(out.stdout)
    assert str(tmp_path) in seen.pop("path")
    assert seen == {
        "on_import": "not started",
        "preallocate": chosen or "false",
        "on_cpu": True,
        "afterwards": [chosen, True],
    }
