"""For every distribution of NumPyro and PyMC, drey's engine computes the library's log density."""

import importlib
import os
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
PER_MODEL = 12  # PyTensor's rewrites take more than linear time


@pytest.fixture(params=["numpyro", "pymc"])
def library(request):
    pytest.importorskip(request.param, reason=f"skipped: no {request.param}")
    return importlib.import_module(f"fixtures.{request.param}_distributions")


def installed(library, names):
    return [name for name in names if name.partition("-")[0] in library.exported()]


def test_every_distribution_is_listed(library):
    assert library.exported() - set(library.CASES) - set(library.WITHOUT_CASE) == set()


@pytest.mark.long
def test_log_densities(library, tmp_path):
    if shutil.which("go") is None:
        pytest.skip("skipped: no Go to evaluate program files with")
    names = installed(library, library.CASES)
    for i in range(0, len(names), PER_MODEL):
        library.write(tmp_path / names[i], names[i : i + PER_MODEL])
    command = ["go", "test", "-vet=off", "-count=1", "-v", "-run=^TestDistributions$", "./integration/imported"]
    environment = {**os.environ, "CGO_ENABLED": "0"}
    ran = subprocess.run([*command, f"-distributions={tmp_path}"], cwd=ROOT, env=environment, capture_output=True)
    output = (ran.stdout + ran.stderr).decode()
    assert ran.returncode == 0, "\n".join(line for line in output.splitlines() if "RUN" not in line)
    assert [name for name in names if f"/{name} (" not in output] == []
