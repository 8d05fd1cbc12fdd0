"""The eigendecomposition of a symmetric matrix by Jacobi rotations.

StableHLO has no operation for it. The rotations of a round are disjoint and applied together: Golub & Van Loan,
Matrix Computations, section 8.5. The eigenvectors' signs, and their basis where eigenvalues repeat, are not LAPACK's.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import jax
import jax.numpy as jnp

# Convergence is quadratic, and takes about 10 sweeps.
MAX_SWEEPS = 60

# Eigenvalues count as repeated if they differ by less than eps to this power times the largest: 2e-12 in 64 bits.
_REPEATED = 0.75


def diagonalise(a: Any) -> tuple[Any, Any]:
    """Returns the ascending eigenvalues of a symmetric matrix, and its eigenvectors as columns, or NaN."""
    n = a.shape[0]
    if n == 0:
        return a.ravel(), a
    a = jnp.pad(a, (0, n % 2))  # the extra row is never rotated
    eye = jnp.eye(len(a), dtype=a.dtype)
    largest, diagonal = jnp.max(jnp.abs(a)), jnp.abs(a * eye).sum(0)
    tolerance = jnp.finfo(a.dtype).eps * largest

    def converged(a: Any) -> Any:
        # An element must be negligible beside the diagonal of its own row and column, or variables in small units
        # would lose their correlations (Demmel & Veselić 1992). Below the original diagonal there is only rounding.
        sizes = jnp.maximum(diagonal, jnp.abs(a * eye).sum(0))
        scales = jnp.where(sizes < largest, jnp.sqrt(sizes / largest), 1)
        return jnp.all(jnp.abs(a * (1 - eye)) <= tolerance * jnp.outer(scales, scales))

    def unfinished(state: tuple[Any, Any, Any]) -> Any:
        return (state[0] < MAX_SWEEPS) & ~converged(state[1]) & jnp.isfinite(tolerance)

    def sweep(state: tuple[Any, Any, Any]) -> tuple[Any, Any, Any]:
        rotated, rows = jax.lax.fori_loop(0, len(a) - 1, lambda _, pair: _round(*pair), state[1:])
        return state[0] + 1, rotated, rows

    _, a, rows = jax.lax.while_loop(unfinished, sweep, (0, a, eye))
    values = jnp.where(converged(a), (a * eye).sum(0)[:n], jnp.nan)
    order = jnp.argsort(values)
    return jnp.take(values, order, mode="clip"), jnp.take(rows[:n, :n], order, axis=0, mode="clip").T


@jax.custom_jvp
def eigh(a: Any) -> tuple[Any, Any]:
    """JAX's eigh, with a derivative that is finite where eigenvalues repeat."""
    values, vectors = jnp.linalg.eigh(a, symmetrize_input=False)
    return values, vectors


@eigh.defjvp
def _eigh_jvp(primals: Sequence[Any], tangents: Sequence[Any]) -> tuple[Any, Any]:
    """First-order perturbation, without rotations among repeated eigenvalues, which would be infinite.

    That is exact where they stay repeated, as in σ²I or an exchangeable correlation matrix.
    """
    values, vectors = eigh(primals[0])
    change = vectors.T @ tangents[0] @ vectors
    change = (change + change.T) / 2  # in reverse mode this cancels the large terms of close eigenvalues early
    gaps = values - values[:, None]
    distinct = jnp.abs(gaps) > float(jnp.finfo(gaps.dtype).eps) ** _REPEATED * jnp.max(jnp.abs(values))
    rotation = jnp.where(distinct, 1 / jnp.where(distinct, gaps, 1), 0) * change
    return (values, vectors), ((change * jnp.eye(len(values), dtype=values.dtype)).sum(0), vectors @ rotation)


def _round(a: Any, rows: Any) -> tuple[Any, Any]:
    """Annihilates a[i, i + half] for all i, then moves the indices on as in a round-robin tournament."""
    half = len(a) // 2
    eye = jnp.eye(half, dtype=a.dtype)  # a NumPy array would become an operand of the composite drey.eigh
    top, bottom, off = ((block * eye).sum(0) for block in (a[:half, :half], a[half:, half:], a[:half, half:]))
    rotated = rotation(top, bottom, off)
    a = rotated(rotated(a).T) * (1 - jnp.block([[0 * eye, eye], [eye, 0 * eye]]))
    return advanced(advanced(a).T), advanced(rotated(rows))


def rotation(top: Any, bottom: Any, off: Any) -> Callable[[Any], Any]:
    """Returns the rotations of rows i and i + half that diagonalise each matrix [[top, off], [off, bottom]]."""
    half = len(top)
    tau = (bottom - top) / jnp.where(off == 0, 1, 2 * off)
    tangent = jnp.where(off == 0, 0, jnp.where(tau < 0, -1, 1) / (jnp.abs(tau) + jnp.sqrt(1 + tau**2)))[:, None]
    cosine = 1 / jnp.sqrt(1 + tangent**2)

    def rotated(x: Any) -> Any:
        return jnp.concatenate([cosine * (x[:half] - tangent * x[half:]), cosine * (tangent * x[:half] + x[half:])])

    return rotated


def advanced(x: Any) -> Any:
    """Returns the rows in their order for the next round. After len(x) - 1 rounds they are back in place."""
    half = len(x) // 2
    if half == 1:
        return x
    return jnp.concatenate([x[:1], x[half : half + 1], x[1 : half - 1], x[half + 1 :], x[half - 1 : half]])
