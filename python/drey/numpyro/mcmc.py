"""numpyro.infer.MCMC with drey as its sampler."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import jax
import jax.numpy as jnp
import numpy as np
import numpyro.diagnostics
import numpyro.infer
from numpyro.infer.hmc import HMCState
from numpyro.infer.hmc_util import HMCAdaptState

from drey import flags, models, progress, sampling, task
from drey.errors import Error, InputError, OptionError, briefly
from drey.numpyro import kernels, metric, targets

if TYPE_CHECKING:
    from drey.results import Posterior

# The fields of NumPyro's states, from drey's sample statistics of the shape chains × draws.
_FIELDS: dict[str, Callable[[Mapping[str, Any]], Any]] = {
    "diverging": lambda stats: stats["diverging"],
    "potential_energy": lambda stats: -stats["lp"],
    "energy": lambda stats: stats["energy"],
    "num_steps": lambda stats: stats["n_steps"],
    "accept_prob": lambda stats: stats["acceptance_rate"],
    "mean_accept_prob": lambda stats: stats["acceptance_rate"].cumsum(1) / (1 + np.arange(stats["lp"].shape[1])),
    "adapt_state.step_size": lambda stats: stats["step_size"],
}

# Options that the arguments of MCMC and run set, and which do so.
_TAKEN = {"chains": "num_chains", "warmup": "num_warmup", "draws": "num_samples", "thin": "thinning", "seed": "rng_key"}


class MCMC(numpyro.infer.MCMC):  # type: ignore[misc]
    """A replacement for numpyro.infer.MCMC, which ArviZ's from_numpyro accepts too.

    The kernel, such as NUTS(model), supplies the model and the settings; drey's kernel of that kind samples it, in 64
    bits and on all cores. chain_method, progress_rate and jit_model_args have no effect. Further keywords are options
    of drey.sample, such as cluster or dir. After run, the attribute posterior has what drey.sample would return.
    """

    def __init__(
        self,
        sampler: Any,
        *,
        num_warmup: int,
        num_samples: int,
        num_chains: int = 1,
        thinning: int = 1,
        postprocess_fn: Callable[[Any], Any] | None = None,
        chain_method: Any = "parallel",
        progress_bar: bool = True,
        progress_rate: int | None = None,
        jit_model_args: bool = False,
        **options: Any,
    ) -> None:
        kernels.continuous(sampler)  # refuses a kernel that drey lacks
        for name in options:
            if name in _TAKEN:
                raise OptionError(f"MCMC has no option {name!r}: use {_TAKEN[name]}")
            if name not in flags.known("run").names and name not in models.LABELS:
                raise flags.known("run").unknown(name)
        lengths = {"num_warmup": num_warmup, "num_samples": num_samples, "num_chains": num_chains, "thinning": thinning}
        super().__init__(sampler, **lengths, postprocess_fn=postprocess_fn, chain_method="sequential")
        self.progress_bar = progress_bar
        self._options = {name: value for name, value in options.items() if value is not None}
        self.posterior: Posterior | None = None
        self._latent: list[str] = []
        self._last_state: Any = None
        self._warmup_state: Any = None
        self._make_last_state: Callable[[], Any] | None = None

    @briefly
    def run(
        self, rng_key: Any, *args: Any, extra_fields: Sequence[str] = (), init_params: Any = None, **kwargs: Any
    ) -> None:
        """Samples the model with these arguments. rng_key is a JAX key or an integer.

        init_params are unconstrained, with a leading axis if there are several chains. If post_warmup_state is set,
        the chains start from it instead, and adapt again.
        """
        self._sample(rng_key, (args, kwargs), extra_fields, init_params, warmup_only=False)

    @briefly
    def warmup(
        self,
        rng_key: Any,
        *args: Any,
        extra_fields: Sequence[str] = (),
        collect_warmup: bool = False,
        init_params: Any = None,
        **kwargs: Any,
    ) -> None:
        """Runs the warmup and sets post_warmup_state. With collect_warmup, get_samples then returns its draws."""
        self._warmup_state = None
        if self.num_warmup == 0:
            raise InputError("warmup: num_warmup is 0")
        self._sample(rng_key, (args, kwargs), extra_fields, init_params, warmup_only=True)
        self._warmup_state = self.last_state

    @property
    def last_state(self) -> Any:
        """The HMCState of the last draw. Its momentum is None, and drey.numpyro.metric describes its mass matrix."""
        if self._make_last_state is not None:  # it needs the model compiled by JAX
            self._last_state, self._make_last_state = self._make_last_state(), None
        return self._last_state

    def print_summary(self, prob: float = 0.9, exclude_deterministic: bool = True) -> None:
        """Prints NumPyro's table of the draws, and the number of divergences."""
        sites = self.get_samples(group_by_chain=True)
        if exclude_deterministic and isinstance(sites, dict) and set(self._latent) & set(sites):
            sites = {name: x for name, x in sites.items() if name in self._latent and x.size}
        numpyro.diagnostics.print_summary(sites, prob=prob)
        print(f"Number of divergences: {np.sum(self.get_extra_fields()['diverging'])}")

    def __getstate__(self) -> dict[str, Any]:
        """Leaves out the run, whose directory may be temporary."""
        return {**vars(self), "_last_state": self.last_state, "_make_last_state": None, "posterior": None}

    def _sample(
        self, rng_key: Any, arguments: tuple[Any, Any], fields: Sequence[str], init_params: Any, warmup_only: bool
    ) -> None:
        seed = _seed(rng_key)
        _check_fields(fields)
        self._args, self._kwargs = arguments
        z = self._initial(init_params)
        target = self._target(z)
        given = dict(self._options)
        labels = {name: given.pop(name) for name in models.LABELS if name in given}
        options = kernels.options(self.sampler, self.num_warmup)
        options |= {"chains": self.num_chains, "warmup": self.num_warmup, "seed": seed}
        options |= {"draws": self.num_samples // self.thinning, "thin": self.thinning}
        if warmup_only:
            options |= {"draws": 1, "save_warmup": True}
        shown = given.get("progress", self.progress_bar)
        with tempfile.TemporaryDirectory(prefix="drey-") as inputs:
            with progress.shown(progress.display(shown), "tracing the model") as display:
                path, origin = target.export(inputs, labels)
                if z is not None:
                    options["init"] = target.starts(target.constrained(z))
                elif "init" not in given:
                    assert isinstance(target, targets.Model)
                    strategy = kernels.continuous(self.sampler)._init_strategy
                    options["init"] = target.init(strategy, self.num_chains, jax.random.key(seed % 2**31))
                options["inverse_mass_matrix"] = kernels.inverse_mass_matrix(self.sampler, target.sizes())
            todo = task.Task("run", path, options | given, inputs, progress.display(False) if warmup_only else display)
            todo.origin = origin
            todo.diagnosed = not warmup_only  # one draw has no diagnostics to report
            self.posterior = sampling.run(todo)
            display.close()
        self._collect(target, fields, "warmup_" if warmup_only else "", seed)

    def _initial(self, init_params: Any) -> Any:
        """Returns the unconstrained initial points with a leading axis, or None."""
        z = init_params if self._warmup_state is None else self._warmup_state.z
        if z is None:
            return None
        z = jax.tree.map(lambda x: np.asarray(x)[None] if self.num_chains == 1 else np.asarray(x), z)
        if any(x.shape[:1] != (self.num_chains,) for x in jax.tree.leaves(z)):
            raise InputError(f"init_params must have a leading axis of num_chains = {self.num_chains}")
        return z

    def _target(self, z: Any) -> targets.Model | targets.Potential:
        kernel = kernels.continuous(self.sampler)
        if kernel.model is not None:
            model = getattr(self.sampler, "_model", None) or _original(kernel.model)
            return targets.Model(model, self._args, self._kwargs, kernels.samples_discrete(self.sampler))
        if z is None:
            raise InputError("a kernel with a potential_fn needs init_params")
        return targets.Potential(kernel._potential_fn, jax.tree.map(lambda x: x[0], z))

    def _collect(self, target: targets.Model | targets.Potential, fields: Sequence[str], phase: str, seed: int) -> None:
        """Sets the states that NumPyro's methods read. JAX narrows them to 32 bits unless x64 is on."""
        assert self.posterior is not None
        draws, stats = (self.posterior._drawn[phase + group].arrays for group in ("posterior", "sample_stats"))
        shape = stats["lp"].shape
        flat = {name: x.reshape(shape[0] * shape[1], *x.shape[2:]) for name, x in draws.items()}
        if self.postprocess_fn is None:
            samples = target.samples(flat)
        else:
            samples = jax.vmap(self.postprocess_fn)(jax.tree.map(jnp.asarray, target.unconstrained(flat)))
        if isinstance(samples, dict):
            samples = {name: x for name, x in samples.items() if f"~z.{name}" not in fields}
        states = {self._sample_field: samples}
        if own := [field for field in fields if field.startswith("z.")]:
            z = target.unconstrained(flat)
            if unknown := [field for field in own if field[2:] not in z]:
                raise InputError(f"extra_fields: {unknown[0]!r} is no latent site ({', '.join(z)})")
            states |= {field: z[field[2:]] for field in own}
        states = jax.tree.map(lambda x: x.reshape(*shape, *x.shape[1:]), states)
        states |= {field: _FIELDS[field](stats) for field in ("diverging", *fields) if field in _FIELDS}
        self._states, self._states_flat, self._latent = jax.tree.map(_array, states), None, list(target.latent)
        settled = {name: x[:, shape[1] // 2 if phase else 0 :] for name, x in draws.items()}  # early warmup drifts
        kernel, warmup = kernels.continuous(self.sampler), self.num_warmup
        ends = {field: value(stats)[:, -1] for field, value in _FIELDS.items()}
        ends["i"] = np.full(shape[0], self.num_warmup + (0 if phase else shape[1] * self.thinning))
        self._make_last_state = lambda: _state(target, settled, ends, seed, (kernel, warmup))


def _original(model: Any) -> Any:
    """Returns the model within the wrapper that NumPyro's Gibbs kernels put around it."""
    wrapped = getattr(getattr(model, "func", None), "__name__", "") == "_wrap_model"
    return model.args[0] if wrapped else model


def _array(x: Any) -> Any:
    """Returns a JAX array without compiling a conversion."""
    return jax.device_put(np.array(x, jax.dtypes.canonicalize_dtype(x.dtype)))


def _state(
    target: targets.Model | targets.Potential,
    draws: Mapping[str, Any],
    ends: Mapping[str, Any],
    seed: int,
    adaptation_of: tuple[Any, int],
) -> Any:
    """Returns the state after the last of some draws, without the leading axis for a single chain.

    ends has the last values of fields, and adaptation_of the kernel and the length of its warmup.
    """
    chains, length = next(iter(draws.values())).shape[:2]
    flat = target.unconstrained({name: x.reshape(chains * length, *x.shape[2:]) for name, x in draws.items()})
    points = jax.tree.map(lambda x: x.reshape(chains, length, *x.shape[1:]), flat)
    z = jax.tree.map(lambda x: x[:, -1], points)
    sites = list(target.sizes()) if isinstance(target, targets.Model) else None
    matrices = {f"adapt_state.{field}": x for field, x in metric.fields(*adaptation_of, points, sites).items()}
    known = jax.tree.map(_array, {**ends, **matrices, "z": z, "z_grad": target.gradient(z)})
    known["rng_key"] = jax.random.split(jax.random.fold_in(jax.random.key(seed % 2**31), seed >> 32), chains)
    known = jax.tree.map(lambda x: x[0], known) if chains == 1 else known
    adaptation = HMCAdaptState(*(known.get(f"adapt_state.{field}") for field in HMCAdaptState._fields))
    return HMCState(*(known.get(field) for field in HMCState._fields))._replace(adapt_state=adaptation)


def _seed(key: Any) -> int:
    """Returns the seed of a key, or of the first of several. jax.random.key(n) gives n."""
    if isinstance(key, jax.core.Tracer):
        raise Error("drey's MCMC starts a process, so it can't run under jax.jit, vmap or pmap: call it in a loop")
    if isinstance(key, (int, np.integer)):
        return int(key)
    if isinstance(key, jax.Array) and jax.dtypes.issubdtype(key.dtype, jax.dtypes.prng_key):
        key = jax.random.key_data(key)
    words = np.asarray(key)
    if words.dtype != np.uint32 or words.size < 2:
        raise InputError(f"run: want a key such as jax.random.key(0) before the model's arguments, not {key!r:.60}")
    return int(words.flat[0]) << 32 | int(words.flat[1])


def _check_fields(fields: Sequence[str]) -> None:
    if isinstance(fields, str):
        raise InputError(f"extra_fields: want a tuple of names, such as ({fields!r},)")
    for field in fields:
        if field not in _FIELDS and not field.startswith(("z.", "~z.")):
            raise InputError(f"extra_fields: drey does not record {field!r}, only {', '.join(_FIELDS)} and z.SITE")
