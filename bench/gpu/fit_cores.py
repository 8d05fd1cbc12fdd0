"""The peers as they run on CPUs, with a thread for each chain. Each yields what those of fit_peers.py do."""

import queue
import threading
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

import jax
import numpy as np
from bench.gpu.model_parts import Model
from jax.flatten_util import ravel_pytree
from numpyro.infer import NUTS
from numpyro.infer.util import constrain_fn, initialize_model, potential_energy

BATCH = 50  # draws of each chain; it divides the warmup
ENDLESS = 100_000  # draws

Batch = tuple[Any, dict[str, Any]]  # the sites [draw, chain, ...], and arrays whose sums are recorded


def strongly_typed(state: Any) -> Any:
    """With weak types in an initial state, the function that advances it would be compiled twice."""
    return jax.tree.map(lambda leaf: leaf.astype(leaf.dtype) if jax.typeof(leaf).weak_type else leaf, state)


def sample_numpyro(model: Model, key: Any, chains: int, warmup: int) -> Iterator[Batch]:
    """Runs each chain on a device of its own, as chain_method="parallel" does."""
    kernel = NUTS(model.function)

    def begin(key: Any, data: Any) -> Any:
        return strongly_typed(kernel.init(key, warmup, model_args=(), model_kwargs=data))

    def advance(state: Any, data: Any) -> Any:
        def transition(state: Any, _: None) -> Any:
            state = kernel.sample(state, (), data)
            counts = {"leapfrogs": state.num_steps, "divergences": state.diverging}
            return state, (kernel.postprocess_fn((), data)(state.z), counts)

        return jax.lax.scan(transition, state, length=BATCH)

    data = jax.pmap(lambda _, data: data, in_axes=(0, None))(np.arange(chains), model.data)
    state = jax.pmap(begin)(jax.random.split(key, chains), data)
    advance_all = jax.pmap(advance)
    for _ in range(warmup // BATCH):
        state, _ = advance_all(state, data)
    while True:
        state, batch = advance_all(state, data)
        yield jax.tree.map(lambda x: np.swapaxes(np.asarray(x), 0, 1), batch)


def sample_nutpie(model: Model, key: Any, chains: int, warmup: int) -> Iterator[Batch]:
    """Gives nutpie the gradient that JAX has compiled, as its JAX backend for PyMC does."""
    import nutpie
    from nutpie.compiled_pyfunc import from_pyfunc

    data = jax.device_put(model.data)
    shapes = jax.eval_shape(lambda: initialize_model(key, model.function, model_kwargs=data).param_info.z)
    start, unravel = ravel_pytree(jax.tree.map(lambda site: np.zeros(site.shape), shapes))
    gradient = jax.jit(jax.value_and_grad(lambda x, data: -potential_energy(model.function, (), data, unravel(x))))
    constrain = jax.jit(jax.vmap(lambda x: constrain_fn(model.function, (), data, unravel(x))))
    positions: list[queue.SimpleQueue[Any]] = [queue.SimpleQueue() for _ in range(chains)]
    of_thread = defaultdict[int, queue.SimpleQueue[Any]](iter(positions).__next__)

    def log_density(x: Any) -> tuple[float, Any]:
        value, slopes = gradient(x, data)
        return float(value), np.array(slopes, float)

    def keep(x: Any) -> dict[str, Any]:
        of_thread[threading.get_ident()].put(np.array(x))
        return {"first": np.array(x[:1])}

    def take(draws: int) -> Any:
        return np.stack([[chain.get() for _ in range(draws)] for chain in positions], axis=1)

    compiled = from_pyfunc(start.size, lambda: log_density, lambda *_: keep, [np.dtype(float)], [(1,)], ["first"])
    options = {"chains": chains, "cores": chains, "tune": warmup, "seed": int(jax.random.bits(key, dtype="uint32"))}
    sampler = nutpie.sample(compiled, draws=ENDLESS, **options, progress_bar=False, blocking=False)
    take(warmup)
    while True:
        sites = jax.device_get(constrain(take(BATCH).reshape(BATCH * chains, -1)))
        sampler.pause()
        yield {name: x.reshape(BATCH, chains, *x.shape[1:]) for name, x in sites.items()}, {}
        sampler.resume()
