"""The log density is -inf where it uses an element at a sampled index that is out of range."""

import jax
import jax.numpy as jnp
import numpy as np
import pytest

from drey_export import index_guards
from drey_export.lowering import Programs, spec

TABLE = np.array([0.5, 1.5, 4.0])


class Recorded(Programs):
    adjustment = None

    def adjust(self, name, function):
        self.adjustment = function


def guarded(f, updates=False):
    """Returns a function from values of i to the sums of f without and with guards, or None if f needs no guard."""

    def density(position, data):
        return jnp.sum(f(position[1] * TABLE, jnp.floor(position[0]).astype(int), data["rows"]))

    def program(position, data):
        return {"log_density": density(position, data), "gradient": jax.jacfwd(density)(position, data)}

    programs = Recorded({"rows": np.array([2, 0])})
    programs.add("log_density", program, [spec((2,), np.float64)])
    index_guards.install(programs, updates=updates)
    closed, (_, rows) = programs.applied("log_density")

    @jax.jit
    def both(position):
        plain = density(position, {"rows": rows})
        return plain, programs.adjustment([*closed.consts, position, rows], [plain])[0]

    return programs.adjustment and (lambda *indices: np.array([both(np.array([i, 2.0])) for i in indices]).T)


def summed(x, i):
    """The sum of x[0], …, x[i], or of x[i] alone if i is negative."""
    start = jnp.minimum(i, 0), 0.0
    return jax.lax.while_loop(lambda s: s[0] <= i, lambda s: (s[0] + 1, s[1] + x[s[0]]), start)[1]


REJECTED = {
    "scalar": lambda x, i, _: x[i],
    "vector": lambda x, i, _: x[jnp.array([0, i])],
    "matrix": lambda x, i, rows: jnp.outer(x, x)[rows, i] @ x[:2],
    "integers": lambda x, i, _: x[jnp.array([2, 0, 1])[i]],
    "comparison": lambda x, i, _: jnp.where(x[i] > 2, 1.0, 0.0),
    "jit": jax.jit(lambda x, i, _: jax.nn.softplus(x[i])),
    "vmap": lambda x, i, _: jax.vmap(lambda k: x[k])(jnp.array([i, 1])),
    "scan": lambda x, i, _: jax.lax.scan(lambda k, _: (i, x[k]), 0, length=2)[1],
    "cond": lambda x, i, _: jax.lax.cond(x[0] > 0, lambda: x[i], lambda: 0.0),
    "while": lambda x, i, _: summed(x, i),
    "batched while": lambda x, i, _: jax.vmap(lambda k: summed(x, k))(jnp.array([i, 2])),
    "stored": lambda x, i, rows: x.at[rows].add(x[i]).at[1].set(0.0),
    "solve": lambda x, i, _: jnp.linalg.solve(jnp.diag(x) + x[i], x),
}

MASKED = {
    "where": lambda x, i, _: jnp.where((i >= 0) & (i < 3), x[0] * jnp.log(x[i]), 0.0),
    "rows": lambda x, i, _: jnp.where(i + jnp.arange(3) < 3, jnp.outer(x, x)[i + jnp.arange(3)] @ x, 0.0),
    "product": lambda x, i, _: (i < 3) * x[i],
    "and": lambda x, i, _: jnp.where((i < 3) & (x[i] > 0), 1.0, 2.0),
    "cond": lambda x, i, _: jax.lax.cond(i < 3, lambda: x[i], lambda: 0.0),
    "unused": lambda x, i, rows: jax.lax.dynamic_update_slice(x.at[rows].set(x[i]), x[i][None], (0,))[1],
    "clip": lambda x, i, _: x[jnp.clip(i, 0, 2)],
}

UNGUARDED = {
    "data": lambda x, i, rows: i * x[rows],
    "counter": lambda x, i, rows: jax.lax.scan(lambda c, _: ((c[0] + 1, c[1] + x[c[0]]), c[1]), (0, 0.0), rows)[1],
    "interp": lambda x, i, _: jnp.interp(i, x, x) + jnp.searchsorted(x, i),
    "mode": lambda x, i, _: x.at[i].get(mode="clip") + jnp.take(x, i, fill_value=0.0),
    "update": lambda x, i, _: x.at[i].add(1.0),
}


@pytest.mark.parametrize("name", REJECTED)
def test_rejected(name):
    plain, checked = guarded(REJECTED[name])(0, 2, -3, 3, 7, -4)
    assert np.isfinite(plain).all() and list(checked) == [*plain[:3], -np.inf, -np.inf, -np.inf]


@pytest.mark.parametrize("name", MASKED)
def test_masked(name):
    plain, checked = guarded(MASKED[name])(0, 2, 3, 7)
    assert np.isfinite(plain).all() and list(checked) == list(plain)


@pytest.mark.parametrize("name", UNGUARDED)
def test_unguarded(name):
    assert guarded(UNGUARDED[name]) is None


def test_updates_as_in_pymc():
    _, checked = guarded(UNGUARDED["update"], updates=True)(2, 3)
    assert list(checked) == [13, -np.inf]
