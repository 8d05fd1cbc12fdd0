"""The environment in which NumPyro and BlackJAX run."""

import os

from bench.gpu.session import Task

# XLA leaves loops out of its CUDA graphs by default. A tool whose name has this suffix gets them in, as drey does.
GRAPHS = "+graphs"
GRAPHS_FLAG = "--xla_gpu_enable_command_buffer=+WHILE"


def environment(task: Task, tool: str) -> dict[str, str]:
    """Names the platform, because JAX would otherwise fall back to the CPU."""
    variables = {"JAX_PLATFORMS": task.options.engine.removeprefix("xla:")}
    if tool.endswith(GRAPHS):
        variables["XLA_FLAGS"] = f"{os.environ.get('XLA_FLAGS', '')} {GRAPHS_FLAG}".strip()
    return variables
