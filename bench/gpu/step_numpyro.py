"""Times a leapfrog step of all chains in NumPyro's vectorised NUTS, in f64.

Its arguments are the model, its size, the chains, the step size, the tree depth, and the seconds to measure for.
It compiles and prints a line. Once its standard input is closed, it measures, and prints the result as JSON.
"""

import json
import sys
import time
from typing import Any

import jax
import jax.numpy as jnp
import numpyro
from bench.gpu import models
from numpyro.infer import NUTS

BATCHES = 5


def main(name: str, size: float, chains: int, step_size: float, depth: int, seconds: float) -> None:
    numpyro.enable_x64()
    model = models.build(name, size)
    data = jax.device_put(model.data)
    fixed = {"step_size": step_size, "adapt_step_size": False, "adapt_mass_matrix": False}
    kernel = NUTS(model.function, max_tree_depth=depth, **fixed)
    keys = jax.random.split(jax.random.key(1), chains)
    state = jax.jit(lambda data: kernel.init(keys, 0, model_args=(), model_kwargs=data))(data)  # one compilation

    def advance(state: Any, data: Any, draws: Any) -> Any:
        """Returns the last state, and the sum of each draw's longest trajectory."""

        def transition(_: Any, carry: Any) -> Any:
            state = kernel.sample(carry[0], (), data)
            return state, carry[1] + state.num_steps.max()

        return jax.lax.fori_loop(0, draws, transition, (state, jnp.int64(0)))

    began = time.perf_counter()
    compiled = jax.jit(advance).lower(state, data, 1).compile()
    compile_seconds = time.perf_counter() - began

    def batch(draws: int) -> tuple[float, int]:
        began = time.perf_counter()
        _, steps = jax.block_until_ready(compiled(state, data, draws))
        return time.perf_counter() - began, int(steps)

    batch(1)  # the first call loads the kernels
    print("ready", flush=True)
    sys.stdin.read()
    draws = max(1, round(seconds / BATCHES / min(batch(1)[0] for _ in range(2))))
    elapsed, steps = sorted(batch(draws) for _ in range(BATCHES))[BATCHES // 2]
    result = {"step_seconds": elapsed / steps, "steps_per_draw": steps / draws, "compile_seconds": compile_seconds}
    print(json.dumps(result))


if __name__ == "__main__":
    main(sys.argv[1], *map(json.loads, sys.argv[2:]))
