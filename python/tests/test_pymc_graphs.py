"""PyMC models with branches, masks and scans have PyMC's log density and gradient, or are refused with their line.

DREY_RANDOM_MODELS=200 compares that many random models instead of the first few, which have each kind of term once.
"""

import functools
import os
import shutil
import subprocess
import zipfile
from pathlib import Path

import numpy as np
import pytest

import drey_export

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
pt = pytest.importorskip("pytensor.tensor")
until = pytest.importorskip("pytensor.scan.utils").until
random_pymc = pytest.importorskip("fixtures.random_pymc")
scan = functools.partial(pytest.importorskip("pytensor").scan, return_updates=False)

ROOT = Path(__file__).resolve().parents[2]
X = np.linspace(0.5, 2, 6)

pytestmark = pytest.mark.filterwarnings("ignore:Scan return signature")


@pytest.mark.long
def test_random_models(tmp_path):
    if shutil.which("go") is None:
        pytest.skip("skipped: no Go to evaluate program files with")
    n = int(os.environ.get("DREY_RANDOM_MODELS", -(-len(random_pymc.TERMS) // random_pymc.TERMS_PER_MODEL)))
    for seed in range(n):
        print(f"pymc-{seed}:", *random_pymc.terms_of(seed))
        random_pymc.write(tmp_path, seed)
    command = ["go", "test", "-vet=off", "-count=1", "-v", "-run=^TestGradients$", "./integration/imported"]
    environment = {**os.environ, "CGO_ENABLED": "0"}
    ran = subprocess.run([*command, f"-gradients={tmp_path}"], cwd=ROOT, env=environment, capture_output=True)
    output = (ran.stdout + ran.stderr).decode()
    assert ran.returncode == 0 and output.count("--- PASS: TestGradients/") == n, output


def halved(a):
    return scan(lambda x: (x / 2, until(abs(x) < 0.1)), None, [a], None, n_steps=9)


@pytest.mark.parametrize(
    "mean, message",
    [
        (lambda a: (a * X)[: (a > 0) + 1].prod(), "the length of an array depends on a sampled value"),
        (lambda a: (a * X)[a * X > 1].prod(), "the length of an array depends on a sampled value"),
        (lambda a: scan(lambda x: x / 2, None, [a], None, n_steps=(a > 0) + 2)[-1], "the length of an array"),
        (lambda a: scan(lambda x, v: v[: (x > 0) + 1].sum(), [a * X], None, [a * X]), "the length of an array"),
        (lambda a: pt.sort(halved(a))[0], "the result of a scan with until has a length that depends on"),
        (lambda a: scan(lambda t, v: v[:t].sum(), [pt.arange(501)], None, [a * X])[-1], "at most 500 steps"),
        (lambda a: scan(lambda t, v: v[t - 2 : t] @ X[:2], [pt.arange(6)], None, [a * X]), "can't be evaluated"),
    ],
)
def test_refusals_name_the_line(mean, message, tmp_path):
    with random_pymc.without_compiler(), pm.Model() as model:
        pm.Normal("y", mean(pm.Normal("a")), observed=X)
        with pytest.raises(drey_export.ExportError, match=message) as raised:
            drey_export.pymc_model(model, tmp_path / "model.drey", predictive=False)
    said = str(raised.value)
    assert f"(test_pymc_graphs.py:{mean.__code__.co_firstlineno})" in said
    assert "jax" not in said.lower() and "jnp" not in said


def test_finite_models_get_no_guards(tmp_path, monkeypatch):
    """A guard would hide the sufficient statistics of the masked regression, and slow the logistic one."""
    rng = np.random.default_rng(1)
    x, held_out = rng.normal(size=(40, 2)), rng.random(40) < 0.2
    with random_pymc.without_compiler(), pm.Model() as model:
        eta = x @ pm.Normal("b", shape=2) + (pm.HalfNormal("tau") * pm.Normal("z", shape=4))[np.arange(40) % 4]
        pm.Potential("y", pt.switch(held_out, 0, pm.logp(pm.Normal.dist(eta, pm.HalfNormal("s")), x[:, 0])))
        pm.Bernoulli("k", logit_p=eta, observed=held_out)
        drey_export.pymc_model(model, tmp_path / "with.drey", predictive=False)
        monkeypatch.setattr("drey_export.pymc_gradient.Masks.needs_guard", lambda masks, node: False)
        drey_export.pymc_model(model, tmp_path / "without.drey", predictive=False)
    with zipfile.ZipFile(tmp_path / "with.drey") as a, zipfile.ZipFile(tmp_path / "without.drey") as b:
        (name,) = [name for name in a.namelist() if "log_density" in name]
        assert a.read(name) == b.read(name)
