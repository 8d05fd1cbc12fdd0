"""The decompositions that replace LAPACK's, against NumPy and SciPy."""

import re

import jax
import jax.numpy as jnp
import numpy as np
import pytest
import scipy.linalg

from drey_export import ExportError, factorisations, log_density, sylvester
from drey_export.lowering import spec

QUICK = {"xla_backend_optimization_level": 0}  # these tests spend their time compiling


def matrices(m, n):
    """A random matrix, one of rank 1, zeros, and one whose singular values span ten orders of magnitude."""
    rng = np.random.default_rng(m * n)
    a = rng.normal(size=(m, n))
    u, s, vt = np.linalg.svd(a, full_matrices=False)
    return np.stack([a, np.outer(a[:, 0], a[0]), 0 * a, u * np.logspace(0, -10, len(s)) @ vt])


@pytest.mark.parametrize("m, n, full", [(1, 2, True), (7, 5, False)])
def test_qr_and_svd(m, n, full):
    a, k = matrices(m, n), min(m, n)

    def both(a):
        pivoted = factorisations.qr(a, full_matrices=full, pivoting=True)
        singular = factorisations.svd(a, full_matrices=full, compute_uv=True)
        return factorisations.qr(a, full_matrices=full), pivoted, singular

    (q, r), pivoted, (s, u, vt) = jax.device_get(jax.jit(both, compiler_options=QUICK)(a))
    mode = "full" if full else "economic"
    expected = (*scipy.linalg.qr(a[0], mode=mode), *scipy.linalg.qr(a[0], mode=mode, pivoting=True))
    for got, want in zip((q, r, *pivoted), expected, strict=True):
        assert got[0].shape == want.shape and np.allclose(got[0], want, atol=1e-13)  # with LAPACK's signs
    assert np.allclose(q @ r, a, atol=1e-13)
    assert np.allclose(s, np.linalg.svd(a, compute_uv=False), rtol=0, atol=1e-14)
    assert np.allclose(u[..., :k] * s[:, None] @ vt[:, :k], a, rtol=0, atol=1e-13)
    for x in (q, u, vt.swapaxes(1, 2)):
        assert np.allclose(x.swapaxes(1, 2) @ x, np.eye(x.shape[-1]), atol=1e-13)


@pytest.mark.parametrize("m, n", [(0, 0), (1, 2), (6, 6), (5, 3)])
def test_lu(m, n):
    a = np.random.default_rng(0).normal(size=(3, m, n))
    a[2, :, :1] = 0
    for got, want in zip(jax.jit(factorisations.lu, compiler_options=QUICK)(a), jax.lax.linalg.lu(a), strict=True):
        np.testing.assert_allclose(got, want, rtol=0, atol=1e-13)


def test_composites_have_one_operand():
    """With more, drey would run their slow decompositions."""
    both = jax.jit(lambda a: (factorisations.lu(a), factorisations.eigh(a, lower=True)))
    assert re.findall(r'composite "drey\.(\w+)" %\w+ \{', both.lower(np.eye(4)).as_text()) == ["lu", "eigh"]


@pytest.mark.parametrize("m, n", [(1, 2), (9, 6)])
def test_sylvester(m, n):
    """Stable, antistable and mixed spectra; the last is beyond the sign iteration."""
    rng = np.random.default_rng(m)
    a, b, c, weights, change = (rng.normal(size=shape) for shape in [(m, m), (n, n), (m, n), (m, n), (m, m)])
    both = jax.value_and_grad(lambda a, b: jnp.sum(weights * sylvester.solve(a, b, c)))
    found = jax.jit(both, compiler_options=QUICK)
    for shift in (-6, 6, 0):
        x, y = a + shift * np.eye(m), b + shift * np.eye(n)
        value, gradient = found(x, y)
        solution = scipy.linalg.solve_sylvester(x, y, c)
        assert np.isclose(value, np.sum(weights * solution), rtol=1e-10)
        slope = np.sum(weights * scipy.linalg.solve_sylvester(x, y, -change @ solution))
        assert np.isclose(np.sum(gradient * change), slope, rtol=1e-9)


def test_large_sylvester():
    """What neither the Kronecker form nor the sign iteration solves."""
    rng, n = np.random.default_rng(0), 33
    g, c = rng.normal(size=(2, n, n))
    q, eye = np.linalg.qr(g)[0], np.eye(n)
    cases = {
        "mixed spectra": (g, g.T),
        "a cycle, on which Wilkinson's shift stalls": (g, np.roll(eye, 1, 0)),
        "defective": (g + 9 * eye, np.eye(n, k=-1)),
        "zero": (g, 0 * g),
        "stable, but far from normal": (q @ (np.triu(g, 1) - eye / 2) @ q.T, -5 * eye),
    }
    solve = jax.jit(sylvester.solve, compiler_options=QUICK)
    for name, (a, b) in cases.items():
        expected = scipy.linalg.solve_sylvester(a, b, c)
        assert np.abs(np.asarray(solve(a, b, c)) - expected).max() < 1e-10 * np.abs(expected).max(), name


def decompositions(a):
    _, r = factorisations.qr(a, full_matrices=True)
    singular = factorisations.svd(a, full_matrices=True, compute_uv=True)[0]
    return r, singular, factorisations.eigh(a, lower=True)[1]


@pytest.mark.parametrize("dtype, scale", [("float32", 1e25), ("float64", 1e200)])
def test_extreme_scales(dtype, scale):
    """Matrices whose squares leave the floats, and correlated variables beside one in much larger units."""
    a, eps = np.array([[4, 1, 0.5], [1, 3, 1], [0.5, 1, 2]]), np.finfo(dtype).eps
    found = jax.jit(decompositions, compiler_options=QUICK)
    for x in (a * scale, a / scale, scipy.linalg.block_diag(10 / eps, a[1:, 1:])):
        expected = np.linalg.qr(x)[1], scipy.linalg.svdvals(x), np.linalg.eigvalsh(x)
        for got, want in zip(found(x.astype(dtype)), expected, strict=True):
            np.testing.assert_allclose(got, want, rtol=30 * eps)


def test_empty_matrix():
    assert [x.shape for x in jax.eval_shape(decompositions, np.zeros((0, 0)))] == [(0, 0), (0,), (0,)]


def test_signs_of_eigenvectors(tmp_path):
    def density(p):
        return -jnp.sum((jnp.linalg.eigh(jnp.diag(p["x"]) + 1)[1] @ p["x"] - 1) ** 2)

    def again(p):  # JAX has cached its eigh, with the line of the first call
        return -jnp.sum((jnp.linalg.eigh(jnp.diag(p["x"]) + 2)[1] @ p["x"] - 1) ** 2)

    for f in (density, again):
        line = f"test_factorisations.py:{f.__code__.co_firstlineno + 1}"
        with pytest.raises(ExportError, match=rf"signs of the vectors of eigh \({line}\)"):
            log_density(f, {"x": 2}, path=tmp_path / "m.drey")


def test_callback_is_refused(tmp_path):
    def density(p):
        return p["x"] * jax.pure_callback(np.sin, spec((), "float64"), jax.lax.stop_gradient(p["x"]))

    line = f"test_factorisations.py:{density.__code__.co_firstlineno + 1}"
    with pytest.raises(ExportError, match=rf"pure_callback \({line}\).*drey.BlackBox"):
        log_density(density, {"x": ()}, path=tmp_path / "m.drey")
