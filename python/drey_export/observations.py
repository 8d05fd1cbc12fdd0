"""What the observed sites have seen, in the program that checks the data: drey compares predictions with it."""

import jax
import jax.numpy as jnp
import numpy as np
from numpyro import handlers

from drey_export.lowering import DTYPES, needed_by, widened

VALUE = "value:"
"""Begins the name of the result that has a site's observations; the one before it says which are in the site's support."""


def columns_of_pymc(model):
    """The data that a pymc.Model gives names to: pymc.Data, by these."""
    return {v.name: np.asarray(_known(v), widened(v.dtype)) for v in model.data_vars if widened(v.dtype).name in DTYPES}


def _known(variable):
    """The value of a variable of PyTensor that is data: a constant, whose eval() would compile a function, a shared one, or made of these."""
    if hasattr(variable, "data"):
        return variable.data
    return variable.get_value() if hasattr(variable, "get_value") else variable.eval()


def of_variable(model, rv):
    """What an observed variable of a pymc.Model has seen."""
    return np.asarray(_known(model.rvs_to_values[rv]))


def of_pymc(model, replaced):
    """The program for a pymc.Model, which finds nothing wrong: PyMC itself has looked at the data."""

    def program(data):
        out = {}
        for rv in model.observed_RVs:
            value = replaced(data).get(rv.name, of_variable(model, rv))
            out[rv.name], out[VALUE + rv.name] = jnp.asarray(True), jnp.asarray(value)
        return out

    return program


def with_unchecked(check, checked, drawn, values_of, lead, data):
    """check, a program for the sites in checked, with those whose support is not of the data alone: they have nothing wrong.

    drawn, values_of, lead and data are those of Drawn.checked. None if there is no site at all.
    """
    others = [k for k in drawn.observed if k not in checked]
    if not others:
        return check if checked else None

    def values(lead, data):
        args, kwargs = drawn.arguments.call(data)
        model = handlers.substitute(handlers.seed(drawn.model, rng_seed=0), data=values_of(lead, data))
        trace = handlers.trace(model).get_trace(*args, **kwargs)
        return [jnp.asarray(trace[k]["value"]) for k in others]

    jaxpr = jax.make_jaxpr(values)(lead, data).jaxpr
    known = [not needed_by(jaxpr, i)[1][0] for i in range(len(others))]  # a model may observe what latent values are in

    def program(data):
        out = check(data) if checked else {}
        for name, value, ok in zip(others, values(lead, data), known):
            if ok:
                out[name], out[VALUE + name] = jnp.asarray(True), value
        return out

    return program if checked or any(known) else None
