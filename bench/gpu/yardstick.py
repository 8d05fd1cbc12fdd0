"""The yardstick of the part `fit`: the time of the gradient of `crossed` in plain CUDA."""

import json
import shutil
from pathlib import Path

from bench.gpu import runs
from bench.gpu.records import Status
from bench.gpu.session import Measurement, Task

CASE = "yardstick"
ROWS, LEVELS = 1_000_000, 10_000  # as in models.crossed


def prepare(task: Task) -> Measurement:
    if task.options.engine != "xla:cuda" or not shutil.which("nvcc"):
        task.status = Status.NOT_STARTED
        task.facts["problem"] = "it needs a GPU and nvcc"
        return lambda: None
    executable = task.directory / "pass"
    source = Path(__file__).with_name("pass.cu")
    task.start("nvcc", ["nvcc", "-O3", "-arch=native", source, "-o", executable]).finish()

    def measure() -> None:
        sizes = [round(runs.model_size(task) * count) for count in (ROWS, LEVELS)]
        task.facts["passes"] = [json.loads(line) for line in task.start("pass", [executable, *sizes]).finish().split()]

    return measure
