"""One run of a model without numbers: its sites, with the shapes and types of their values."""

import jax
import jax.extend
import numpy as np
import numpyro
from numpyro import handlers
from numpyro.distributions import biject_to
from numpyro.infer import init_to_uniform

from drey_export import constraint
from drey_export.errors import ExportError
from drey_export.lowering import needed_by


class _Concrete(Exception):
    """The model has sites whose values an export needs."""


def outline(model, args, kwargs):
    """The trace of the model, which is within Places, or None where that takes a run with numbers.

    JAX traces the run as a whole: run operation by operation, a small model takes longer than all the rest of its export. Values that the
    seed does not change are as they were, and so are those of parameters and discrete sites; others are zeros. Latent sites have
    "unconstrained_shape".
    """
    sites, drawn = {}, set()

    def run(seed):
        started = handlers.substitute(handlers.seed(model, rng_seed=seed), substitute_fn=init_to_uniform())
        values = {}
        for name, site in handlers.trace(started).get_trace(*args, **kwargs).items():
            with model.about(name):
                sites[name] = _shaped(site)
            if _is_drawn(site):
                drawn.add(name)
                values[name] = site["value"]
            elif isinstance(site["value"], jax.core.Tracer) and site["type"] == "sample" and site["is_observed"]:
                values[name] = site["value"]
        return values

    if any(np.isnan(x).any() for x in jax.tree.leaves((args, kwargs)) if isinstance(x, (np.ndarray, jax.Array)) and x.dtype.kind == "f"):
        return None
    try:
        with numpyro.validation_enabled():
            closed, values = jax.make_jaxpr(run, return_shape=True)(jax.ShapeDtypeStruct((), np.uint32))
        for site in sites.values():
            if site["type"] == "sample":
                site["fn"].support  # fails where it computes with what was traced
    except ExportError:
        raise
    except Exception:  # whatever it is, a run with numbers says it better, or does without
        return None
    for name, value in _evaluated(closed, values, drawn).items():
        sites[name]["value"] = value
        sites[name]["unknown"] = False
    return sites


def _is_drawn(site):
    """Whether an export needs a site's value, though it is one of many: parameters stay as they are, and discrete sites for a while."""
    return site["type"] == "param" or site["type"] == "sample" and not site["is_observed"] and site["fn"].support.is_discrete


def _evaluated(closed, values, drawn):
    """Those results of a program of a seed, named as in values, that no seed changes, and those drawn, with the seed 0."""
    parts, at = {}, 0
    for name, value in sorted(values.items()):  # the order in which JAX flattens them
        leaves = len(jax.tree.leaves(value))
        needed = [needed_by(closed.jaxpr, at + i) for i in range(leaves)]
        at += leaves
        if name in drawn or not any(used[0] for _, used in needed):
            parts[name] = needed
    if not parts:
        return {}

    def program(seed):
        evaluated = {}
        for name, needed in parts.items():
            functions = [jax.extend.core.jaxpr_as_fun(jax.extend.core.ClosedJaxpr(part, closed.consts)) for part, _ in needed]
            evaluated[name] = [f(*[seed] * used[0])[0] for f, (_, used) in zip(functions, needed)]
        return evaluated

    computed = jax.jit(program)(np.uint32(0))
    return {name: jax.tree.unflatten(jax.tree.structure(values[name]), map(_on_host, leaves)) for name, leaves in computed.items()}


def _on_host(x):
    """A NumPy array, except for a key, which NumPy can't hold."""
    return x if jax.dtypes.issubdtype(x.dtype, jax.dtypes.prng_key) else np.asarray(x)


def _shaped(site):
    """The site without what only the run knows."""
    latent = site["type"] == "sample" and not site["is_observed"]
    if site["type"] == "mutable" or _is_drawn(site) and site.get("_control_flow_done"):
        raise _Concrete
    if _is_drawn(site):
        return dict(site)
    site = dict(site)
    value = site["value"]
    if latent:
        constraint.resolve(site["fn"].support)
        site["unconstrained_shape"] = np.shape(biject_to(site["fn"].support).inv(value))
    if isinstance(value, jax.core.Tracer):
        site["value"] = np.broadcast_to(np.zeros((), value.dtype), value.shape)
        site["unknown"] = True
    elif site["type"] == "sample":
        site["value"] = np.asarray(value)  # NumPy checks it without compiling anything
    return site
