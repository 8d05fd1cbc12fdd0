"""Prints stiff.json: SciPy's solutions of the problems of TestStiffAgainstSciPy, with forward sensitivities.

Each has the final state, and the gradient of its squared norm with respect to the logarithms of the rates.
"""

import json
from collections.abc import Callable

import numpy as np
from scipy.integrate import solve_ivp

Equation = Callable[[np.ndarray, np.ndarray], list[complex]]


def robertson(y: np.ndarray, p: np.ndarray) -> list[complex]:
    slow = p[0] * y[0] - p[1] * y[1] * y[2]
    fast = p[2] * y[1] ** 2
    return [-slow, slow - fast, fast]


def van_der_pol(y: np.ndarray, p: np.ndarray) -> list[complex]:
    return [y[1], p[0] * (1 - y[0] ** 2) * y[1] - y[0]]


def target_mediated(y: np.ndarray, p: np.ndarray) -> list[complex]:
    binding = p[0] * y[0] * y[1] - p[1] * y[2]
    return [-p[2] * y[0] - binding, 1 - y[1] - binding, binding - p[3] * y[2]]


def solve(f: Equation, rates: list[float], start: list[float], end: float) -> dict[str, object]:
    p = np.array(rates)
    step = 1e-30  # of complex-step derivatives

    def extended(_: float, state: np.ndarray) -> np.ndarray:
        y, *tangents = state.reshape(-1, len(start))
        moved = [f(y + 1j * step * dy, p + 1j * step * dp) for dy, dp in zip(tangents, np.diag(p), strict=True)]
        return np.append(f(y, p), np.imag(moved) / step)

    first = np.append(start, np.zeros(len(p) * len(start)))
    solution = solve_ivp(extended, (0, end), first, method="LSODA", rtol=1e-13, atol=1e-15)
    if not solution.success:
        raise RuntimeError(solution.message)
    y, *tangents = solution.y[:, -1].reshape(-1, len(start))
    return {"Rates": rates, "Start": start, "End": end, "Y": list(y), "Gradient": [2 * y @ dy for dy in tangents]}


problems = {
    "Robertson": solve(robertson, [0.04, 1e4, 3e7], [1, 0, 0], 4e4),
    "Van der Pol": solve(van_der_pol, [100], [2, 0], 200),
    "target-mediated": solve(target_mediated, [100, 1, 0.1, 0.3], [100, 1, 0], 40),
}
print(json.dumps(problems, indent=1))
