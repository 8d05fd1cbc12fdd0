"""LU, QR, singular value and symmetric eigenvalue decompositions in StableHLO, where JAX would call LAPACK.

They replace JAX's primitives when a program is lowered, so the derivatives remain JAX's own. Sections refer to
Golub & Van Loan, Matrix Computations, 4th edition.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import jax
import jax.numpy as jnp

from drey_export import jacobi


def lu(a: Any) -> tuple[Any, Any, Any]:
    """Implements the primitive lu, which returns the factors, LAPACK's interchanges and the order of the rows."""
    m, n = a.shape[-2:]
    factors, rows = _composite("drey.lu", _eliminate, a) if m == n else _batched(_eliminate, a)
    return factors, jnp.vectorize(_interchanges, signature="(m)->(m)")(rows)[..., : min(m, n)], rows


def qr(a: Any, *, full_matrices: bool, pivoting: bool = False, **_: Any) -> tuple[Any, ...]:
    """Implements the primitive qr, with LAPACK's signs and choice of pivots."""
    scale = _scale(a)
    q, r, *order = _batched(lambda x: _householder(x, full_matrices, pivoting), a / scale)
    return q, r * scale, *order


def eigh(a: Any, *, lower: bool, subset_by_index: tuple[int, int] | None = None, **_: Any) -> tuple[Any, Any]:
    """Implements the primitive eigh, which returns the eigenvectors first."""
    triangle = jnp.tril(a if lower else a.mT)  # LAPACK reads only one
    values, vectors = _composite("drey.eigh", jacobi.diagonalise, triangle + jnp.tril(triangle, -1).mT)
    chosen = slice(*(subset_by_index or (None,)))
    return vectors[..., chosen], values[..., chosen]


def svd(a: Any, *, full_matrices: bool, compute_uv: bool, **_: Any) -> tuple[Any, ...]:
    """Implements the primitive svd, which returns the singular values first."""
    wide = a.shape[-2] < a.shape[-1]
    scale = _scale(a)
    values, u, v = _batched(lambda x: _one_sided_jacobi(x, full_matrices), (a.mT if wide else a) / scale)
    values *= scale[..., 0]
    if not compute_uv:
        return (values,)
    return (values, v, u.mT) if wide else (values, u, v.mT)


def _scale(a: Any) -> Any:
    """Returns a power of 2 near each matrix's largest element. Dividing by it is exact, and keeps squares in range."""
    info = jnp.finfo(a.dtype)
    largest = jnp.max(jnp.abs(a), (-2, -1), keepdims=True, initial=0)
    largest = jnp.clip(largest, float(info.tiny), 1 / float(info.tiny))
    bits = jax.lax.bitcast_convert_type(largest, jnp.dtype(f"int{info.bits}"))
    return jax.lax.bitcast_convert_type(bits & -(1 << int(info.nmant)), a.dtype)


def _batched(f: Callable[[Any], tuple[Any, ...]], a: Any) -> tuple[Any, ...]:
    """Applies a function of one matrix to the last two axes."""
    for _ in range(a.ndim - 2):
        f = jax.vmap(f)
    return f(a)


def _composite(name: str, f: Callable[[Any], tuple[Any, ...]], a: Any) -> Any:
    """Is _batched under a name, for which drey substitutes its own, faster algorithm."""
    return jax.lax.composite(lambda x: _batched(f, x), name=name, version=1)(a)


def _eliminate(a: Any) -> Any:
    """Returns L and U in one matrix, and the order of the rows, by partial pivoting. Section 3.4.4."""
    rows, columns = (jnp.arange(size, dtype=jnp.int32) for size in a.shape)

    def step(state: tuple[Any, Any], k: Any) -> tuple[tuple[Any, Any], None]:
        best = jax.lax.argmax(jnp.where(rows >= k, jnp.abs(state[0][:, k]), -1), 0, jnp.int32)
        swap = jnp.where(rows == k, best, jnp.where(rows == best, k, rows))
        a, order = (jnp.take(x, swap, 0, mode="clip") for x in state)
        multipliers = (a[:, k] / jnp.where(a[k, k] == 0, 1, a[k, k]))[:, None]
        eliminated = jnp.where(columns == k, multipliers, a - multipliers * a[k])
        return (jnp.where((rows[:, None] > k) & (columns >= k), eliminated, a), order), None

    return jax.lax.scan(step, (a, rows), rows[: len(columns)])[0] if a.size else (a, rows)


def _interchanges(order: Any) -> Any:
    """Returns the row that step k exchanges with row k, so that the rows end in the given order."""

    def step(places: Any, k: Any) -> tuple[Any, Any]:  # places[i] is where the row that ends at i is now
        return jnp.where(places == k, places[k], places), places[k]

    return jax.lax.scan(step, order, jnp.arange(len(order), dtype=order.dtype))[1] if order.size else order


def _householder(a: Any, full: bool, pivoting: bool = False) -> tuple[Any, ...]:
    """Returns Q, R and, with pivoting, the order of the columns. Sections 5.2.2 and 5.4.2; LAPACK's dlarfg."""
    m, n = a.shape
    k, rows, columns = min(m, n), jnp.arange(m), jnp.arange(n, dtype=jnp.int32)
    width = m if full else k
    if k == 0:
        return (jnp.eye(m, width, dtype=a.dtype), a[:width], columns)[: 3 if pivoting else 2]

    def reflect(j: Any, state: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        r, reflectors, order = state
        if pivoting:
            norms = jnp.where(columns >= j, jnp.sum(jnp.where(rows[:, None] >= j, r, 0) ** 2, 0), -1)
            best = jnp.argmax(norms)
            swap = jnp.where(columns == j, best, jnp.where(columns == best, j, columns))
            r, order = jnp.take(r, swap, 1, mode="clip"), jnp.take(order, swap, mode="clip")
        column = jax.lax.dynamic_index_in_dim(r, j, 1, keepdims=False)
        head, tail = jnp.where(rows == j, column, 0).sum(), jnp.where(rows > j, column, 0)
        below = tail @ tail
        head += jnp.where(head < 0, -1, 1) * jnp.sqrt(head**2 + below)
        # With a squared norm of 2, the reflection is I - v vᵀ.
        v = jnp.where(below == 0, 0, jnp.where(rows == j, head, tail) * jnp.sqrt(2 / (head**2 + below)))
        return r - jnp.outer(v, v @ r), jax.lax.dynamic_update_index_in_dim(reflectors, v, j, 0), order

    r, reflectors, order = jax.lax.fori_loop(0, k, reflect, (a, jnp.zeros((k, m), a.dtype), columns))
    start = jnp.eye(m, width, dtype=a.dtype)
    q, _ = jax.lax.scan(lambda q, v: (q - jnp.outer(v, v @ q), None), start, reflectors, reverse=True)
    return (q, jnp.triu(r[:width]), order)[: 3 if pivoting else 2]


def _one_sided_jacobi(a: Any, full: bool) -> tuple[Any, Any, Any]:
    """Returns the descending singular values, U and V of a matrix with no more columns than rows, or NaN.

    Rotations make the columns of R orthogonal (section 8.6.3), which keeps small singular values accurate, unlike
    the eigenvalues of AᵀA. A QR decomposition of A V then gives an orthonormal U, whatever the rank.
    """
    n = a.shape[1]
    if n == 0:
        return jnp.zeros(0, a.dtype), _householder(a, full)[0], a[:0]
    size, eps = n + n % 2, jnp.finfo(a.dtype).eps
    half = size // 2
    columns = jnp.pad(_householder(a, False)[1].T, ((0, n % 2), (0, 0)))  # as rows; the extra one is never rotated
    # What is left of a column below this squared norm is its own rounding error, or would underflow in a product.
    negligible = jnp.maximum(eps * eps * jnp.sum(columns**2, 1), float(jnp.finfo(a.dtype).tiny) ** 0.5)

    def rotate(_: Any, state: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        both, least, changed = state
        first, second = both[:half, :n], both[half:, :n]
        top, bottom, off = (jnp.sum(x * y, 1) for x, y in ((first, first), (second, second), (first, second)))
        skew = (jnp.abs(off) > n * eps * jnp.sqrt(top * bottom)) & (top > least[:half]) & (bottom > least[half:])
        rotated = jacobi.rotation(top, bottom, jnp.where(skew, off, 0))(both)
        return jacobi.advanced(rotated), jacobi.advanced(least), changed | skew.any()

    def sweep(state: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        both, _, changed = jax.lax.fori_loop(0, size - 1, rotate, (state[1], negligible, jnp.array(False)))
        return state[0] + 1, both, changed

    start = 0, jnp.concatenate([columns, jnp.eye(size, n, dtype=a.dtype)], 1), jnp.array(True)
    _, both, unfinished = jax.lax.while_loop(lambda state: state[2] & (state[0] < jacobi.MAX_SWEEPS), sweep, start)
    values = jnp.where(unfinished, jnp.nan, jnp.sqrt(jnp.sum(both[:n, :n] ** 2, 1)))
    order = jnp.argsort(-values)
    v = jnp.take(both[:n, n:], order, axis=0, mode="clip").T
    u, r = _householder(a @ v, full)
    signs = jnp.pad(jnp.where(jnp.diagonal(r) < 0, -1, 1), (0, u.shape[1] - n), constant_values=1)
    return jnp.take(values, order, mode="clip"), u * signs.astype(a.dtype), v
