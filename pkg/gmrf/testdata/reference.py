"""Writes reference.json: log densities, covariances and forecasts from dense matrices."""

import json
from pathlib import Path

import numpy as np
from numpy.typing import NDArray
from scipy.sparse.csgraph import connected_components
from scipy.stats import multivariate_normal

Array = NDArray[np.float64]
Field = tuple[Array, Array]  # the precision matrix of the sampled values, and the matrix that centres them

# Areas 1 to 8: a triangle with a tail, a pair, and the island 4.
EDGES = [(1, 2), (1, 3), (2, 3), (3, 5), (5, 8), (6, 7)]
rng = np.random.default_rng(1)


def adjacency(edges: list[tuple[int, int]], n: int) -> Array:
    w = np.zeros((n, n))
    for i, j in edges:
        w[i - 1, j - 1] = w[j - 1, i - 1] = 1
    return w


def scaled(q: Array) -> Array:
    return np.asarray(q * np.exp(np.log(np.diag(np.linalg.pinv(q, hermitian=True, rtol=1e-13))).mean()))


def icar(w: Array, centred: bool) -> Field:
    q, centre = np.eye(len(w)), np.eye(len(w))
    count, component = connected_components(w)
    for k in range(count):
        members = np.flatnonzero(component == k)
        if (n := len(members)) == 1:
            continue
        block = np.ix_(members, members)
        own = scaled(np.diag(w[block].sum(1)) - w[block])
        if centred:
            own += 1 / n
            centre[block] -= 1 / n
        else:
            anchor = np.argmin(np.diag(np.linalg.pinv(own)).round(9))
            own[anchor, anchor] += 1
        q[block] = own
    return q, centre


def car(w: Array, rho: float) -> Field:
    return np.diag(np.maximum(w.sum(1), 1)) - rho * w, np.eye(len(w))


def walk(order: int, n: int, centred: bool) -> Field:
    d, eye = np.diff(np.eye(n), order, axis=0), np.eye(n)
    q = scaled(d.T @ d)
    if centred:
        null = np.linalg.qr(np.vander(np.arange(n), order))[0]
        return q + null @ null.T, eye - null @ null.T
    m = (n - 1) // 2
    anchors = np.array([eye[m], (eye[m + 1] - eye[m]) * np.arange(n).std()][:order])
    return q + anchors.T @ anchors, eye


def walk_with_trend(n: int) -> Field:
    """Returns RW2 as in an interaction: the least squares slope on standardised times is standard normal."""
    d, x = np.diff(np.eye(n), 2, axis=0), np.arange(n) - (n - 1) / 2
    slope = np.linalg.pinv(x[:, None] / x.std())
    return scaled(d.T @ d) + 1 / n + slope.T @ slope, np.eye(n) - 1 / n


def ar1(n: int, phi: float) -> Field:
    return np.linalg.inv(phi ** np.abs(np.subtract.outer(np.arange(n), np.arange(n)))), np.eye(n)


def iid(n: int) -> Field:
    return np.eye(n), np.eye(n)


def times(a: Field, b: Field) -> Field:
    return np.kron(a[0], b[0]), np.kron(a[1], b[1])


def covariance(f: Field) -> Array:
    return f[1] @ np.linalg.inv(f[0]) @ f[1].T


def density(f: Field) -> dict[str, object]:
    """Evaluates a field at sin(1), sin(2), …; the covariances are those with the sum of those multiples of it."""
    x = np.sin(np.arange(1, len(f[0]) + 1))
    logp = (np.linalg.slogdet(f[0])[1] - x @ f[0] @ x - len(x) * np.log(2 * np.pi)) / 2
    if len(x) > 50:
        return {"log_density": logp}
    assert np.isclose(logp, multivariate_normal(cov=np.linalg.inv(f[0])).logpdf(x))
    return {"log_density": logp, "covariances": (covariance(f) @ x).tolist()}


def extended_walk(order: int, n: int, centred: bool, extra: int) -> Array:
    """Returns the covariance of a walk with extra steps before and after."""
    f, d = walk(order, n, centred), np.diff(np.eye(n), order, axis=0)
    sd = np.sqrt((d.T @ d)[0, 0] / scaled(d.T @ d)[0, 0])
    size = n + 2 * extra
    rows = list(np.pad(f[1] @ np.linalg.cholesky(np.linalg.inv(f[0])), ((0, 0), (0, 2 * extra))))
    for k in range(2 * extra):  # at alternate ends
        rows.append((rows[-1] if order == 1 else 2 * rows[-1] - rows[-2]) + sd * np.eye(size)[n + k])
        rows.reverse()
    return np.array(rows) @ np.array(rows).T


def forecast(space: Array, time: Array) -> dict[str, object]:
    """Conditions y = 0.8 field + Normal(0, 0.3) at NEW on its values at FITTED. Times start at -EXTRA."""
    area, step = np.array(FITTED + NEW).T
    k = 0.8**2 * space[np.ix_(area - 1, area - 1)] * time[np.ix_(step + EXTRA, step + EXTRA)]
    k += 0.3**2 * np.eye(len(k))
    n = len(FITTED)
    gain = np.linalg.solve(k[:n, :n], k[:n, n:]).T
    rest = k[n:, n:] - gain @ k[:n, n:]
    change = np.sqrt(rest[0, 0] + rest[1, 1] - 2 * rest[0, 1])
    return {"mean": (gain @ Y).tolist(), "sd": np.sqrt(np.diag(rest)).tolist(), "change": change}


W = adjacency(EDGES, 8)
PAIR = adjacency([(1, 2)], 2)
SIDE = 30
GRID = adjacency(
    [(i, i + 1) for i in range(1, SIDE**2) if i % SIDE] + [(i, i + SIDE) for i in range(1, SIDE**2 - SIDE + 1)], SIDE**2
)
fields = {
    "icar": icar(W, True),
    "icar anchored": icar(W, False),
    "icar pair": icar(PAIR, True),
    "icar grid": icar(GRID, True),
    "car": car(W, 0.7),
    "car pair": car(PAIR, 0.999),
    **{f"car grid {rho}": car(GRID, rho) for rho in (0, 0.5, 0.99, 0.99999)},
    "rw1": walk(1, 6, True),
    "rw1 shortest": walk(1, 2, True),
    "rw2": walk(2, 7, True),
    "rw2 shortest": walk(2, 3, True),
    "rw2 long": walk(2, 200, True),
    "ar1": ar1(5, -0.6),
    "ar1 shortest": ar1(1, 0.5),
    "type 1": times(iid(8), iid(4)),
    "type 2": times(iid(8), walk(2, 4, False)),
    "type 3": times(icar(W, True), iid(4)),
    "type 4": times(icar(W, False), walk(1, 4, False)),
    "type 4 constrained": times(icar(W, True), walk_with_trend(4)),
    "car by ar1": times(car(W, 0.7), ar1(4, 0.8)),
}

# Rows are (area, step). Area 8 and step 3 have none.
FITTED = [(area, step) for step in (0, 1, 2, 4, 5) for area in range(1, 8)]
NEW = [(2, 6), (2, 8), (8, 7), (8, 1), (4, 3), (6, -2), (1, 17)]
EXTRA = 12
Y = np.round(rng.normal(size=len(FITTED)) * 0.3 + [np.sin(area + step / 2) for area, step in FITTED], 2)
ONE, STEPS = np.ones((8, 8)), 6 + 2 * EXTRA
forecasts = {
    "bym2": forecast(0.7 * covariance(icar(W, True)) + 0.3 * np.eye(8), np.ones((STEPS, STEPS))),
    "rw2": forecast(ONE, extended_walk(2, 6, True, EXTRA)),
    "ar1 by group": forecast(np.eye(8), covariance(ar1(STEPS, 0.7))),
    "type 4": forecast(covariance(icar(W, False)), extended_walk(1, 6, False, EXTRA)),
    "type 4 constrained": forecast(covariance(icar(W, True)), extended_walk(1, 6, True, EXTRA)),
}
out = {
    "fields": {name: density(f) for name, f in fields.items()},
    "fitted": FITTED,
    "y": Y.tolist(),
    "new": NEW,
    "forecasts": forecasts,
}
Path(__file__).with_name("reference.json").write_text(json.dumps(out) + "\n")
