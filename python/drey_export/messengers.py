"""Effect handlers that a model is exported under."""

import copy
import os
import sys
from contextlib import contextmanager

import jax
import jax.numpy as jnp
import numpyro
from numpyro.distributions import constraints
from numpyro.primitives import Messenger

from drey_export.errors import ExportError, located

# Supports whose membership takes eigenvalues, which are too slow to compute for a check.
_SPECTRAL = tuple(
    type(getattr(constraints, name))
    for name in ("corr_matrix", "positive_definite", "positive_semidefinite", "positive_definite_circulant_vector")
    if hasattr(constraints, name)
)


# What is further out than this file is who exports the model.
_CALLED_BY = os.path.join(os.path.dirname(__file__), "model.py")


class Places(Messenger):
    """Notes where in the user's code each site is; those within a scan are where that is called."""

    def __init__(self, fn):
        super().__init__(fn)
        self._frames, self._values = {}, {}

    def process_message(self, message):
        if message.get("name") is None or message["name"] in self._frames:
            return
        frame, frames = sys._getframe(1), []
        while frame is not None and frame.f_code.co_filename != _CALLED_BY:
            frames.append((frame.f_code.co_filename, frame.f_lineno))
            frame = frame.f_back
        self._frames[message["name"]] = frames

    def postprocess_message(self, message):
        if message["type"] == "param":  # modules of Flax ask for their parameters before they make them
            self._values[message["name"]] = message["value"]

    def check_params(self):
        """Refuses a param that has no value in the end."""
        for name, value in self._values.items():
            if value is None:
                with self.about(name):
                    raise ExportError(f"numpyro.param({name!r}) has no value: give it one, or sample it")

    def of(self, name):
        """FILE:LINE of a site, or ''."""
        return located(self._frames.get(name, []))

    @contextmanager
    def about(self, name):
        """Begins errors with the place of the site that they are about."""
        try:
            yield
        except ExportError as e:
            found = self.of(name)
            raise ExportError(f"{found}: {e}" if found else str(e)) from e.__cause__


class _Nested(Messenger):
    """A messenger that is about the sites inside of numpyro's scan and cond too, which hide them from the handlers around them."""

    def process_message(self, message):
        if message["type"] == "control_flow":
            args = list(message["args"])
            for i in _bodies(message):
                args[i] = self._within(args[i])
            message["args"] = tuple(args)
            self._flow(message)
        elif message["type"] in ("sample", "prng_key") and not message.get("_control_flow_done", False):
            self._site(message)

    def _within(self, f):
        def body(*args):
            with type(self)():
                return f(*args)

        return body

    def _flow(self, message):
        pass

    def _site(self, message):
        raise NotImplementedError


def _bodies(message):
    """The places of the functions among the arguments of numpyro's scan(f, init, …) or cond(predicate, f, g, operand)."""
    return [0] if callable(message["args"][0]) else [1, 2]


class SteadyCarry(Messenger):
    """Lets what numpyro's scan carries keep its type.

    A draw of a discrete distribution has JAX's default integers, of 64 bits under x64, whatever those of the first state are. Numbers with
    a fraction are carried in JAX's default type, whatever the first ones have: those from before x64 was on have 32 bits.
    """

    def process_message(self, message):
        if message["type"] == "control_flow" and _bodies(message) == [0]:
            f, *rest = message["args"]

            def step(carry, x):
                after, y = f(carry, x)
                if jax.tree.structure(after) == jax.tree.structure(carry):  # else JAX says what differs
                    after = jax.tree.map(_as, after, carry)
                return after, y

            message["args"] = (step, jax.tree.map(_default, rest[0]), *rest[1:])


def _default(x):
    """x in JAX's default type, where it has a fraction."""
    return jnp.asarray(x, float) if jnp.issubdtype(jnp.result_type(x), jnp.floating) else x


def _as(x, like):
    """x with the type of like, where both are integers, or both have a fraction."""
    for kind in (jnp.integer, jnp.floating):
        if all(jnp.issubdtype(jnp.result_type(v), kind) for v in (x, like)):
            return jnp.asarray(x).astype(jnp.result_type(like))
    return x


class DefaultKey(Messenger):
    """Gives numpyro.prng_key a fixed key, as NUTS does: the log density is a function."""

    def process_message(self, message):
        if message["type"] == "prng_key" and message["value"] is None:
            message["value"] = jax.random.key(0)


class Staged(Messenger):
    """Puts deterministic values into the program that is being traced, even if they are NumPy arrays that nothing uses."""

    def postprocess_message(self, message):
        if message["type"] == "deterministic":
            jax.lax.optimization_barrier(message["value"])


class Unconditioned(_Nested):
    """Draws what the model observes, and leaves factors alone."""

    def _flow(self, message):
        stack = message["kwargs"]["substitute_stack"]
        stack[:] = [(kind, values) for kind, values in stack if kind != "condition"]

    def _site(self, message):
        if message["type"] == "sample" and message["is_observed"] and not is_factor(message["fn"]):
            batch = jnp.shape(message["value"])[: jnp.ndim(message["value"]) - message["fn"].event_dim]
            if batch != message["fn"].batch_shape:  # one distribution of many observations: they are drawn independently
                message["fn"] = message["fn"].expand(batch)
            message["is_observed"], message["value"] = False, None
            if message["kwargs"]["rng_key"] is None:
                message["kwargs"]["rng_key"] = numpyro.prng_key()


class Unvalidated(_Nested):
    """Leaves out the check of values that must be positive definite.

    Latent ones are so, for their bijectors make them, and observed ones were checked before.
    """

    def _site(self, message):
        if message["type"] == "sample" and _spectral(message["fn"]):
            message["fn"] = _unvalidated(message["fn"])


class Comparable(_Nested):
    """Gives JAX the observations whose bounds other sites decide, as in Binomial(n): NumPyro would compare these in NumPy, which fails."""

    def _site(self, message):
        if message["type"] == "sample" and message["is_observed"]:
            if any(isinstance(bound, jax.core.Tracer) for bound in jax.tree.leaves(message["fn"].support)):
                message["value"] = jnp.asarray(message["value"])


def _spectral(fn):
    support = fn.support
    while isinstance(support, constraints.independent):
        support = support.base_constraint
    return isinstance(support, _SPECTRAL)


def _unvalidated(fn):
    out = copy.copy(fn)
    out._validate_args = False
    if getattr(fn, "base_dist", None) is not None:
        out.base_dist = _unvalidated(fn.base_dist)
    return out


def distribution(fn):
    """The name of a distribution, without what only gives it its shape."""
    while type(fn).__name__ in ("Independent", "ExpandedDistribution", "MaskedDistribution"):
        fn = fn.base_dist
    return type(fn).__name__


def is_factor(fn):
    """Whether a distribution is that of numpyro.factor."""
    return distribution(fn) == "Unit"
