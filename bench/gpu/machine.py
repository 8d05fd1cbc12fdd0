"""Finds out what the machine has: the card, XLA's plugin, the versions of the software, and drey's kernels."""

import hashlib
import json
import os
import platform
import shutil
import sys
from importlib import metadata
from pathlib import Path

from bench.gpu.children import Failure
from bench.gpu.records import Record
from bench.gpu.session import Task

PLUGIN_VARIABLE = "DREY_XLA_PLUGIN"
PLUGIN_PACKAGE = "jax-cuda13-pjrt"
PLUGIN_FILE = "jax_plugins/xla_cuda13/xla_cuda_plugin.so"


def version(package: str) -> str | None:
    try:
        return metadata.version(package)
    except metadata.PackageNotFoundError:
        return None


def diagnose_engine(task: Task) -> Record:
    """Returns what drey doctor says about the engine."""
    report = json.loads(task.drey("doctor", "--json").finish())
    engine = next(engine for engine in report["engines"] if engine["name"] == task.options.engine)
    return engine | {"drey": report["drey"]}


def describe_card(task: Task) -> Record:
    if not shutil.which("nvidia-smi"):
        return {}
    query = ["nvidia-smi", "--query-gpu=name,driver_version,memory.total", "--format=csv,noheader"]
    first_card = task.start("nvidia-smi", query).finish().splitlines()[0]
    return dict(zip(("card", "driver", "card_memory"), first_card.split(", "), strict=True))


def kernel_names(task: Task) -> list[str]:
    flags = json.loads(task.drey("help", "run", "--json").finish())["flags"]
    return [word for flag in flags if flag["name"] == "kernel" for word in flag["words"] if word != "auto"]


def set_up(task: Task) -> None:
    """Makes the engine work in the session's environment, and fills in the session's description of the machine.

    drey may find the plugin of this Python's JAX by itself, as in an activated environment. Otherwise its path is set.
    """
    session = task.session
    is_cuda = task.options.engine == "xla:cuda"
    session.machine = {
        "engine": task.options.engine,
        **(describe_card(task) if is_cuda else {}),
        "cores": len(os.sched_getaffinity(0)),
        "python": platform.python_version(),
        **{package: version(package) for package in ("jax", "numpyro", "blackjax", "nutpie", PLUGIN_PACKAGE)},
        "drey_digest": hashlib.sha256(task.options.drey.read_bytes()).hexdigest()[:12],
    }
    if sys.prefix != sys.base_prefix:
        session.environment.setdefault("VIRTUAL_ENV", sys.prefix)
    engine = diagnose_engine(task)
    if not engine["works"] and is_cuda and version(PLUGIN_PACKAGE):
        session.log(f"without {PLUGIN_VARIABLE}: {engine.get('problem')}", show=True)
        plugin = Path(str(metadata.distribution(PLUGIN_PACKAGE).locate_file(PLUGIN_FILE)))
        session.environment.setdefault(PLUGIN_VARIABLE, str(plugin))
        engine = diagnose_engine(task)
    session.machine["drey"] = engine["drey"].removeprefix("drey ")
    if not engine["works"]:
        raise Failure(f"{task.options.engine} does not work: {engine.get('problem')}. {engine.get('advice', '')}")
    session.machine["plugin"] = engine["version"]
    session.machine["devices"] = engine["devices"]
    session.machine["plugin_named"] = PLUGIN_VARIABLE in session.environment
    session.worker_environment[PLUGIN_VARIABLE] = engine["plugin"]
    session.kernels = kernel_names(task)
