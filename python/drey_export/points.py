"""Sites of numpyro.param as latent ones without a density, of which a fit finds one value."""

import jax.numpy as jnp
from numpyro import handlers, sample
from numpyro.distributions import ImproperUniform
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
    """The model with a latent site replacing each of some params, which are params.Fitted by name.

    origins has their first values on unconstrained space.
    """

    def __init__(self, fn, params):
        super().__init__(fn)
        self._params = params
        self.origins = {name: param.origin for name, param in params.items()}

    def __call__(self, *args, **kwargs):
        values = {name: param.value(sample(name, Param(param.support, param.first))) for name, param in self._params.items()}
        given = handlers.substitute(self.fn, data=values)
        return handlers.block(given, hide_fn=lambda site: site["type"] == "param" and site["name"] in values)(*args, **kwargs)

    def value(self, name, unconstrained):
        """The value of a point's site."""
        return self._params[name].bijector(unconstrained)

    def given(self, values):
        """What the model gets for values of the points' sites."""
        return {name: self._params[name].value(x) for name, x in values.items()}

    def log_jacobian(self, unconstrained):
        """What NumPyro's potential energy has for the maps to their supports: a point has no such term."""
        total = 0.0
        for name, param in self._params.items():
            to = param.bijector
            total += jnp.sum(to.log_abs_det_jacobian(unconstrained[name], to(unconstrained[name])))
        return total
