"""Recognises a NumPyro model that has been exported before.

The model is traced once, without a gradient, and the jaxpr is hashed with its constants. Globals, closures, Python
numbers and flags then count by their effect, wherever the model finds them.
"""

from __future__ import annotations

import contextlib
import warnings
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import jax
import numpy as np
from numpyro import handlers
from numpyro.infer import init_to_uniform

from drey_export import constraint, jaxpr_hash, layout, reuse, widening
from drey_export.arguments import Arguments
from drey_export.lowering import spec
from drey_export.messengers import Comparable, distribution


def lookup(
    model: Any, arguments: Arguments, trace: Mapping[str, Any], options: Mapping[str, Any] | None
) -> reuse.Lookup:
    """Returns the cache's view of a model. trace is a run with the real data; without options nothing is reused."""
    columns = {name: arguments.stored(name) for name in arguments.columns}
    try:
        key = None if options is None else _key(arguments, trace, options)
    except Exception:  # a parameter that is no array, or a mistake that the export reports
        key = None
    return reuse.Lookup(key, columns, lambda given: _fingerprint(model, arguments, given))


def _key(arguments: Arguments, trace: Mapping[str, Any], options: Mapping[str, Any]) -> Any:
    """Returns what the export takes from its options, from the types of the arguments, and from the trace."""
    plain = {**options, "coords": layout.coordinates(options["coords"] or {})}
    plain["dims"] = {name: x if isinstance(x, str) else list(x) for name, x in (options["dims"] or {}).items()}
    return repr(plain), arguments.types(), [_described(name, site) for name, site in trace.items()]


def _described(name: str, site: Mapping[str, Any]) -> Any:
    leaves, tree = jax.tree.flatten(site["value"])
    about = [name, site["type"], tree, [(np.shape(x), getattr(x, "dtype", type(x))) for x in leaves]]
    about.append([(frame.name, frame.dim, frame.size) for frame in site.get("cond_indep_stack", ())])
    if site["type"] in ("param", "mutable"):
        about.append([reuse.digest(x) for x in leaves])
    if site["type"] == "sample":
        fn = site["fn"]
        about += [site["is_observed"], repr(site["infer"])]
        about += [distribution(fn), fn.event_dim, constraint.words(fn.support)]
    return about


def _fingerprint(model: Any, arguments: Arguments, given: Sequence[str]) -> bytes | None:
    def run(seed: Any, data: Mapping[str, Any]) -> list[Any]:
        args, kwargs = arguments.call(data)
        started = handlers.substitute(handlers.seed(Comparable(model), seed), substitute_fn=init_to_uniform())
        trace = handlers.trace(started).get_trace(*args, **kwargs)
        key = jax.random.key(seed)
        return [_uses(site, key) for site in trace.values()]

    def attempt(seed: Any, data: Mapping[str, Any]) -> list[Any]:
        with contextlib.suppress(Exception):  # valid float32 code may fail with x64 on
            return run(seed, data)
        return []

    def traced(function: Callable[..., Any], columns: Mapping[str, Any]) -> Any:
        types = {name: spec(x.shape, x.dtype) for name, x in columns.items()}
        return jax.make_jaxpr(function)(spec((), np.uint32), types)

    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # the export has issued them
            programs = [traced(run, {name: arguments.columns[name] for name in given})]
            if not jax.config.jax_enable_x64:  # the export recovers the digits that float32 lacks from such a trace
                with widening.x64():
                    programs.append(traced(attempt, {name: arguments.stored(name) for name in given}))
        return jaxpr_hash.of(*programs)
    except Exception:  # a model that only the export's handlers can trace, or that a hash can't see through
        return None


def _uses(site: Mapping[str, Any], key: Any) -> list[Any]:
    """Returns what the programs compute from a site. A user's distribution may read globals in any of its methods."""
    if site["type"] != "sample":
        return [site["value"]]
    fn, value = site["fn"], site["value"]
    uses = [value, site["scale"], fn.log_prob(value)]
    for method, argument in ((fn.support, value), (fn.sample, key)):
        with contextlib.suppress(Exception):  # the export does without it too
            uses.append(method(argument))
    return uses
