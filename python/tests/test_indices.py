"""Indices that are out of range in NumPyro and JAX models, which JAX would clamp or drop."""

import json
import zipfile

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
import pytest
from numpyro.contrib.control_flow import scan

from drey_export import ExportError, log_density, numpyro_model


def export(tmp_path, f, index, size=3):
    """Exports a log density of x and the data i, and returns its notes."""
    path = tmp_path / "m.drey"
    log_density(lambda p, data: jnp.sum(f(p["x"], data["i"])), {"x": (size,)}, {"i": np.array(index)}, path, name="m")
    with zipfile.ZipFile(path) as z:
        return json.loads(z.read("manifest.json")).get("notes", [])


def in_loop(x, i):
    """The counter is known; the other part of the carry starts known, and then depends on x."""

    def step(carry, _):
        t, total = carry
        return (t + 1, total + x[i[t]] + x[jnp.where(total == 0, 0, 1)]), None

    return jax.lax.scan(step, (0, 0.0), length=len(i))[0][1]


LOOKUPS = {
    "vector": lambda x, i: x[i],
    "scalar": lambda x, i: x[i[1]],
    "matrix": lambda x, i: jnp.outer(jnp.arange(9.0), x)[i[0], i],
    "data": lambda x, i: x[0] * jnp.arange(3.0)[i],
    "jit": jax.jit(lambda x, i: x[i]),
    "vmap": lambda x, i: jax.vmap(lambda k: x[k])(i),
    "scan": lambda x, i: jax.lax.map(lambda k: x[k], i),
    "counter": in_loop,
    "cond": lambda x, i: jax.lax.cond(x[0] > 0, lambda: x[i].sum(), lambda: 0.0),
}


@pytest.mark.parametrize("name", LOOKUPS)
def test_lookups(tmp_path, name):
    assert export(tmp_path, LOOKUPS[name], [2, -3]) == []
    with pytest.raises(ExportError, match=r"index i\[1\] = 3 is out of range .* size 3 \(test_indices.py:.*subtract 1"):
        export(tmp_path, LOOKUPS[name], [2, 3])


@pytest.mark.parametrize("index, size", [([0, -4], 3), ([0, 1], 1), ([-3], 2)])
def test_negative_indices_and_small_arrays(tmp_path, index, size):
    with pytest.raises(ExportError, match=rf"\] = {index[-1]} is out of range for an axis of size {size} "):
        export(tmp_path, LOOKUPS["vector"], index, size)


@pytest.mark.parametrize("f", [lambda x, i: x[5], lambda x, i: x[np.array([5, 0])], lambda x, i: x[i + 4]])
def test_constant_and_computed_indices(tmp_path, f):
    with pytest.raises(ExportError, match="the index 5 is out of range"):
        export(tmp_path, f, [0, 1])


@pytest.mark.parametrize(
    "f",
    [
        lambda x, i: x[jnp.clip(i, 0, 2)],
        lambda x, i: x.at[i].get(mode="clip"),
        lambda x, i: x.at[i[1]].get(mode="clip"),
        lambda x, i: jnp.take(x, i, fill_value=0.0),
        lambda x, i: x[i[:0]],
        lambda x, i: jax.lax.dynamic_slice(x, (i[1],), (2,)),
        lambda x, i: jax.lax.map(lambda k: jax.lax.cond(k < 3, lambda: x[k], lambda: 0.0), i),
        lambda x, i: jnp.repeat(x[:2], i, total_repeat_length=2) + jnp.bincount(i, length=2),
        lambda x, i: jnp.interp(i, jnp.arange(3.0), x),
    ],
)
def test_deliberate_handling_is_accepted(tmp_path, f):
    assert export(tmp_path, f, [2, 3]) == []


@pytest.mark.parametrize("f", [lambda x, i: x.at[i].add(x[0]) ** 2, lambda x, i: jax.ops.segment_sum(x[:2], i, 3) ** 2])
def test_dropped_updates_get_a_note(tmp_path, f):
    assert export(tmp_path, f, [0, 2]) == []
    (note,) = export(tmp_path, f, [0, 3])
    assert "i[1] = 3 is out of range" in note and "drops this update" in note


def groups(group, y):
    level = numpyro.sample("level", dist.Normal(0, 10).expand([3]))
    numpyro.sample("y", dist.Normal(level[group], 1), obs=y)


def stored(group, y):
    level = numpyro.sample("level", dist.Normal(0, 10).expand([3]))
    numpyro.deterministic("fitted", level[group])


def series(group, y):
    level = numpyro.sample("level", dist.Normal(0, 10).expand([3]))
    scan(lambda _, row: (None, numpyro.sample("y", dist.Normal(level[row[0]], 1), obs=row[1])), None, (group, y))


@pytest.mark.parametrize("model", [groups, stored, series])
def test_numpyro(tmp_path, model):
    line = model.__code__.co_firstlineno + 2
    with pytest.raises(ExportError, match=rf"group\[20\] = 3 is out of range .*\(test_indices.py:{line}\)"):
        numpyro_model(model, (np.r_[np.arange(20) % 3, 3], np.zeros(21)), path=tmp_path / "m.drey")
    assert list(tmp_path.iterdir()) == []
