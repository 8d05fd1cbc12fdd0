"""Indices that depend on sampled values, or that are inside while loops."""

import json
import zipfile

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
import pytest

from drey_export import ExportError, log_density, numpyro_model, pymc_model

TABLE = np.array([0.5, 1.5, 4.0])


def index_notes(path):
    with zipfile.ZipFile(path) as z:
        return [note for note in json.loads(z.read("manifest.json")).get("notes", []) if "out of range" in note]


def summed(x, count):
    """The sum of the first elements of x."""
    return jax.lax.while_loop(lambda s: s[0] < count, lambda s: (s[0] + 1, s[1] + x[s[0]]), (0, 0.0))[1]


@pytest.mark.parametrize("last, want", [(2, 0), (3, 1)])
@pytest.mark.parametrize("kind", ["discrete", "computed", "loop"])
def test_numpyro(tmp_path, kind, last, want):
    def model():
        x = numpyro.sample("x", dist.Normal(TABLE, 1))
        if kind == "discrete":
            mean = x[numpyro.sample("k", dist.DiscreteUniform(0, last))]
        elif kind == "computed":
            mean = x[jnp.floor(numpyro.sample("t", dist.Uniform(0, last + 1))).astype(int)]
        else:
            mean = summed(x, last + 1)
        numpyro.sample("y", dist.Normal(mean, 1), obs=1.0)

    drawn = ["k"] if kind == "discrete" else []
    numpyro_model(model, path=tmp_path / "m.drey", drawn=drawn, forward_mode_differentiation=None)
    notes = index_notes(tmp_path / "m.drey")
    assert len(notes) == want
    assert all("the index 3 is out of range for an axis of size 3 (test_sampled_indices.py:" in note for note in notes)


def test_index_where_the_density_is_zero(tmp_path):
    def f(p):
        i = jnp.floor(p["t"]).astype(int)
        return jnp.where((i >= 0) & (i < 3), jnp.asarray(TABLE)[i], -jnp.inf)

    log_density(f, {"t": ()}, None, tmp_path / "m.drey")
    assert index_notes(tmp_path / "m.drey") == []


def test_while_loop_over_data_is_refused(tmp_path):
    def f(p, data):
        return p["t"] * summed(data["x"], data["n"])

    log_density(f, {"t": ()}, {"x": TABLE, "n": np.array(3)}, tmp_path / "m.drey")
    with pytest.raises(ExportError, match="3 is out of range for an axis of size 3"):
        log_density(f, {"t": ()}, {"x": TABLE, "n": np.array(4)}, tmp_path / "m.drey")


@pytest.mark.parametrize("categories, want", [(3, 0), (4, 1)])
def test_pymc(tmp_path, categories, want):
    pm = pytest.importorskip("pymc")
    with pm.Model() as model:
        k = pm.Categorical("k", np.full(categories, 1 / categories), shape=2)
        pm.Normal("y", pm.Normal("x", TABLE)[k], observed=[1.0, 2.0])
    pymc_model(model, tmp_path / "m.drey")
    notes = index_notes(tmp_path / "m.drey")
    assert len(notes) == want
    assert all("the index 3 is out of range for an axis of size 3" in note for note in notes)
