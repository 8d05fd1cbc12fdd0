"""Sites of numpyro.param as latent ones without a density, of which a fit finds one value."""

import jax
import jax.numpy as jnp
import numpy as np
from numpyro import handlers, sample
from numpyro.distributions import ImproperUniform, biject_to, constraints
from numpyro.primitives import Messenger


class Param(ImproperUniform):
    """No density on a parameter's support. Its draws are the parameter's first value."""

    pytree_data_fields = ("first",)

    def __init__(self, support, first):
        self.first = first
        super().__init__(support, (), jnp.shape(first))

    def sample(self, key, sample_shape=()):
        return jnp.broadcast_to(self.first, sample_shape + self.event_shape)


class Points(Messenger):
    """The model with a latent site in the place of each param of a trace that is a number, or one array of numbers with a fraction.

    origins has their first values on unconstrained space.
    """

    def __init__(self, fn, trace):
        super().__init__(fn)
        self._params, self.origins = {}, {}
        for name, s in trace.items():
            if s["type"] == "param" and _continuous(s["value"]):
                support, first = s["kwargs"].get("constraint", constraints.real), np.asarray(s["value"], jnp.result_type(float))
                self._params[name], self.origins[name] = (support, first), np.asarray(biject_to(support).inv(first))

    def __call__(self, *args, **kwargs):
        values = {name: sample(name, Param(*param)) for name, param in self._params.items()}
        given = handlers.substitute(self.fn, data=values)
        return handlers.block(given, hide_fn=lambda site: site["type"] == "param" and site["name"] in values)(*args, **kwargs)

    def value(self, name, unconstrained):
        """The value of a point."""
        return biject_to(self._params[name][0])(unconstrained)

    def log_jacobian(self, unconstrained):
        """What NumPyro's potential energy has for the maps to their supports: a point has no such term."""
        total = 0.0
        for name, (support, _) in self._params.items():
            to = biject_to(support)
            total += jnp.sum(to.log_abs_det_jacobian(unconstrained[name], to(unconstrained[name])))
        return total


def _continuous(x):
    """Whether a first value is that of something to fit. People write 0 for 0.0."""
    if not isinstance(x, (int, float, np.generic, np.ndarray, jax.Array)):
        return False
    return np.size(x) > 0 and jnp.issubdtype(jnp.result_type(x), jnp.floating if np.ndim(x) else jnp.number)
