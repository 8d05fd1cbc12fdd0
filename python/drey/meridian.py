"""Samples the media mix models of Google's Meridian, which are joint distributions of TensorFlow Probability on JAX."""

from __future__ import annotations

import functools
import math
import numbers
import tempfile
import threading
from collections.abc import Mapping, Sequence
from types import SimpleNamespace
from typing import Any

from drey import flags, sampling, task
from drey.errors import InputError, ModelError, briefly
from drey.models import LogDensity

__all__ = ["sample_posterior"]

_IGNORED = frozenset({"init_step_size", "max_energy_diff", "parallel_iterations", "unrolled_leapfrog_steps"})
"""Keywords that tune TensorFlow Probability's NUTS, and do not change the posterior."""

_STATISTICS = {
    "step_size": "step_size",
    "target_log_prob": "lp",
    "diverging": "diverging",
    "accept_ratio": "acceptance_rate",
    "n_steps": "n_steps",
}
"""drey's names for the entries of TensorFlow Probability's trace."""

_replacing = threading.Lock()
"""Held while Meridian's sampler is replaced."""


@briefly
def sample_posterior(
    mmm: Any,
    n_chains: int | Sequence[int] = 4,
    n_adapt: int | None = None,
    n_burnin: int = 0,
    n_keep: int = 1000,
    *,
    seed: int | None = None,
    dual_averaging_kwargs: Mapping[str, float] | None = None,
    reconstruction_batch_size: int | None = None,
    **options: Any,
) -> None:
    """Does what mmm.sample_posterior does for a meridian.model.model.Meridian, with drey's sampler.

    The draws are added to mmm.inference_data. Without n_adapt, warmup ends when the chains have converged. A list of
    n_chains is run as one batch. Of dual_averaging_kwargs only target_accept_prob is used. Other keywords are options
    of drey.sample, such as cluster and progress. Ctrl-C raises KeyboardInterrupt and leaves mmm unchanged.
    """
    if not hasattr(mmm, "sample_posterior"):
        raise InputError(f"want a meridian.model.model.Meridian, not {type(mmm).__name__}")
    from meridian import backend

    if backend.config.get_backend().value != "jax":
        raise ModelError("drey needs Meridian's JAX backend: set MERIDIAN_BACKEND=jax before importing Meridian")
    options = {name: value for name, value in options.items() if name not in _IGNORED and value is not None}
    for name in options.keys() - flags.known("run").names:
        raise flags.known("run").unknown(name)
    options = {
        "warmup": n_adapt,
        "seed": seed,
        "target_accept": (dual_averaging_kwargs or {}).get("target_accept_prob"),
        **options,
    }
    chains = int(n_chains) if isinstance(n_chains, numbers.Integral) else sum(n_chains)  # type: ignore[arg-type]
    batches = {} if reconstruction_batch_size is None else {"reconstruction_batch_size": reconstruction_batch_size}
    # Only the sampler is replaced: Meridian still checks the model, derives its other parameters and labels the draws.
    with _replacing:
        original = backend.xla_windowed_adaptive_nuts
        backend.xla_windowed_adaptive_nuts = functools.partial(_nuts, options)
        try:
            mmm.sample_posterior(
                n_chains=chains,
                n_adapt=n_adapt,
                n_burnin=n_burnin,
                n_keep=n_keep,
                seed=(seed or 0) % (1 << 31),
                **batches,
            )
        finally:
            backend.xla_windowed_adaptive_nuts = original
    mmm.inference_data.posterior.attrs["inference_library"] = "drey"


def _nuts(options: Mapping[str, Any], *, joint_dist: Any, n_chains: int, n_draws: int, **_: Any) -> SimpleNamespace:
    """Stands in for tfp.experimental.mcmc.windowed_adaptive_nuts, whose arrays have the shape draws × chains × …"""
    import numpy as np

    target = _Target(joint_dist)
    keywords = {name: x for name, x in options.items() if x is not None} | {"chains": n_chains, "draws": n_draws}
    with tempfile.TemporaryDirectory(prefix="drey-") as inputs:
        todo = task.prepare("run", target.log_density(), (), keywords, inputs)
        todo.caller_raises = True
        post = sampling.run(todo)
    if todo.interrupted:
        raise KeyboardInterrupt
    statistics = post._drawn["sample_stats"].arrays
    if statistics["lp"].shape[1] < n_draws:
        if post.run["state"] != "done":
            raise KeyboardInterrupt
        raise InputError(
            f"the run ended after {statistics['lp'].shape[1]} of {n_draws} draws: Meridian needs all"
        )
    states = {
        name: np.swapaxes(post[name], 0, 1)
        if name in post
        else np.broadcast_to(value, (n_draws, n_chains, *value.shape))
        for name, value in target.at_origin().items()
    }
    trace = {theirs: statistics[ours].T for theirs, ours in _STATISTICS.items()} | {
        "tune": np.zeros((n_draws, n_chains), bool)
    }
    return SimpleNamespace(all_states=SimpleNamespace(_asdict=lambda: states), trace=trace)


class _Target:
    """A pinned joint distribution on unconstrained space, by its default bijector."""

    def __init__(self, joint: Any) -> None:
        self._joint = joint
        self._bijector = joint.experimental_default_event_space_bijector()
        shapes = self._bijector.inverse_event_shape(joint.event_shape)
        self._tuple = type(shapes)
        self._shapes = {name: tuple(shape) for name, shape in shapes._asdict().items()}
        # A parameter with a Deterministic prior, or of a single region, has no elements to sample.
        self._free = {name: f"{name}_unconstrained" for name, shape in self._shapes.items() if math.prod(shape)}

    def log_density(self) -> LogDensity:
        """Returns the density, which stores the constrained values under Meridian's names."""

        def meridian(values: Mapping[str, Any]) -> Any:
            parts = self._parts(values)
            ranks = self._tuple(**{name: len(shape) for name, shape in self._shapes.items()})
            return self._joint.unnormalized_log_prob(
                self._bijector.forward(parts)
            ) + self._bijector.forward_log_det_jacobian(parts, ranks)

        def constrained(values: Mapping[str, Any]) -> dict[str, Any]:
            return {
                name: x
                for name, x in self._bijector.forward(self._parts(values))._asdict().items()
                if name in self._free
            }

        return LogDensity(
            meridian, {site: self._shapes[name] for name, site in self._free.items()}, deterministic=constrained
        )

    def at_origin(self) -> dict[str, Any]:
        """Returns the constrained values at the origin, which for fixed parameters are the only ones."""
        import jax

        return dict(jax.jit(lambda: self._bijector.forward(self._parts({}))._asdict())())

    def _parts(self, values: Mapping[str, Any]) -> Any:
        import jax.numpy as jnp

        dtypes = self._joint.dtype._asdict()
        parts = {name: values.get(self._free.get(name, ""), jnp.zeros(shape)) for name, shape in self._shapes.items()}
        return self._tuple(**{name: x.astype(dtypes[name]) for name, x in parts.items()})
