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


def gradient(program: str, data: str) -> Callable[[], object]:
    model = stanli.Model(stan_file=program, data=data, fast_math=True)
    return partial(model.log_prob_grad, 0.2 * np.sin(np.arange(model.n_unconstrained) + 1))  # as in bench/cmd/gradient


def inverse(_: str, data: str) -> Callable[[], object]:
    weights = np.array(json.loads(Path(data).read_text())["W"])
    matrix = np.asfortranarray(np.eye(len(weights)) - 0.1 * weights)
    workspace = int(lapack.dgetri_lwork(len(matrix))[0])
    return lambda: lapack.dgetri(*lapack.dgetrf(matrix)[:2], lwork=workspace)


if __name__ == "__main__":
    timer = timeit.Timer({"stanli": gradient, "LAPACK": inverse}[sys.argv[1]](*sys.argv[2:]), timer=time.process_time)
    calls, _ = timer.autorange()
    print(median(timer.repeat(5, calls)) / calls)
