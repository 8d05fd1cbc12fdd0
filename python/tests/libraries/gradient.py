"""gradient.py CASE DIRECTORY times a gradient in drey and in JAX, and writes DIRECTORY/CASE.gradient for bench/runner.

Both take tiny steps along the gradient in a compiled loop, drey as leapfrog steps of HMC. The figures are the time
of one core, the least of a few rounds.
"""

import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from unittest import mock

import cases
import numpy as np

import drey

ROUNDS = 3
SECONDS = 0.3  # of a round
STEPS = 500  # of a trajectory


class Measured(BaseException):
    """Ends a library's fit once its model has been exported and timed."""


def in_drey(program):
    command = [os.environ["DREY_BINARY"], "run", program, "--out", f"{program}.run", "--overwrite", "--json", "--quiet"]
    command += ["--engine=wasm", "--chains=1", "--seed=1", "--warmup=0", "--kernel=hmc", "--metric=diag"]
    command += ["--step-size=1e-7", f"--trajectory-length={STEPS * 1e-7}"]

    def seconds(draws):
        run = json.loads(subprocess.check_output([*command, f"--draws={draws}"], env=os.environ | {"GOMAXPROCS": "1"}))
        assert run["leapfrogs"] >= draws * (STEPS - 1)
        return run["seconds"]["sampling"] / run["leapfrogs"]

    draws = 1 + int(SECONDS / STEPS / seconds(10))
    return min(seconds(draws) for _ in range(ROUNDS))


def in_jax(density, start):
    import jax

    # Branches and exact zeros at the initial point would make it cheaper than a typical one.
    rng = np.random.default_rng(1)
    start = jax.tree.map(lambda x: x + rng.uniform(-0.1, 0.1, np.shape(x)), start)

    def step(_, state):
        value, gradient = jax.value_and_grad(density)(state[1])
        return state[0] + value, jax.tree.map(lambda x, g: x + 1e-14 * g, state[1], gradient)

    loop = jax.jit(lambda count: jax.lax.fori_loop(0, count, step, (0.0, start)))

    def seconds(count):
        began = time.process_time()
        total, _ = jax.block_until_ready(loop(count))
        assert np.isfinite(total)
        return (time.process_time() - began) / count

    seconds(1)  # compiles
    count = 1 + int(SECONDS / seconds(100))
    return min(seconds(count) for _ in range(ROUNDS))


def main(case, directory):
    export = drey.pymc._export

    def finish(program, density, start):
        microseconds = [1e6 * in_drey(program), 1e6 * in_jax(density, start)]
        Path(directory, f"{case}.gradient").write_text(json.dumps(microseconds))
        raise Measured

    def of_pymc(model, *args, **keywords):
        from pymc.sampling.jax import get_jaxified_logp

        program, start = export(model, *args, **keywords), model.initial_point()
        finish(program, get_jaxified_logp(model), [start[value.name] for value in model.value_vars])

    def of_meridian(density, **_):
        program, _ = drey.exporting.program(density, (), {}, {}, scratch)
        finish(program, density.fn, {name: np.zeros(shape) for name, shape in density.parameters.items()})

    with tempfile.TemporaryDirectory() as scratch, contextlib.ExitStack() as stack:
        fit = next(getattr(cases, case)(Path(scratch)))
        if case == "meridian":
            stack.enter_context(mock.patch.object(drey.sampling, "sample", of_meridian))
        else:
            stack.enter_context(mock.patch.object(drey.pymc, "_export", of_pymc))
            stack.enter_context(drey.pymc.as_default())
        with contextlib.suppress(Measured):
            fit(chains=1, tune=1, draws=1, random_seed=1, progressbar=False)


if __name__ == "__main__":
    main(*sys.argv[1:])
