"""Prints the CPU seconds of stanli's gradient, or of LAPACK's inverse of the matrix of determinant.stan.

Usage: python -m bench.gradients.peers stanli|LAPACK PROGRAM DATA
"""

import json
import sys
import time
import timeit
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

import numpy as np
import stanli
from scipy.linalg import lapack


def seconds(call: Callable[[], object]) -> float:
    timer = timeit.Timer(call, timer=time.process_time)
    calls, _ = timer.autorange()
    return median(timer.repeat(5, calls)) / calls


def gradient(program: str, data: str) -> float:
    """Takes the faster mode, since with fast_math stanli can't compile some differential equations."""
    models = [stanli.Model(stan_file=program, data=data, fast_math=fast) for fast in (True, False)]
    position = 0.2 * np.sin(np.arange(models[0].n_unconstrained) + 1)  # as in bench/cmd/gradient
    return min(seconds(partial(model.log_prob_grad, position)) for model in models)


def inverse(_: str, data: str) -> float:
    weights = np.array(json.loads(Path(data).read_text())["W"])
    matrix = np.asfortranarray(np.eye(len(weights)) - 0.1 * weights)
    workspace = int(lapack.dgetri_lwork(len(matrix))[0])
    return seconds(lambda: lapack.dgetri(*lapack.dgetrf(matrix)[:2], lwork=workspace))


if __name__ == "__main__":
    print({"stanli": gradient, "LAPACK": inverse}[sys.argv[1]](*sys.argv[2:]))
