"""The size of each special function's program, which a new JAX may multiply without changing any value."""

import re

import jax
import jax.numpy as jnp
import numpy as np
import pytest
import scipy.special
from jax.scipy import special

from drey_export import betainc, betaln
from drey_export.errors import tracing
from drey_export.lowering import Programs, spec

# Each function, and the most operations that its value and gradient may have: about 1.5 times those under JAX 0.12.
SPECIAL = {
    "gammaln": (special.gammaln, 10),
    "digamma": (special.digamma, 10),
    "polygamma": (lambda x: special.polygamma(1, x), 10),
    "zeta": (lambda x: special.zeta(3.0, x), 300),
    "erf": (special.erf, 40),
    "erfc": (special.erfc, 40),
    "erfinv": (special.erfinv, 140),
    "ndtr": (special.ndtr, 220),
    "log_ndtr": (special.log_ndtr, 650),
    "ndtri": (special.ndtri, 500),
    "betaln": (lambda x: special.betaln(x, 2.0), 300),
    "betainc": (lambda x: special.betainc(x, 2.0, x), 500),
    "gammainc": (lambda x: special.gammainc(x, x), 470),
    "gammaincc": (lambda x: special.gammaincc(x, x), 470),
    "i0e": (special.i0e, 310),
    "i1e": (special.i1e, 320),
    "expit": (special.expit, 20),
    "xlogy": (lambda x: special.xlogy(x, x), 30),
    "logsumexp": (special.logsumexp, 40),
    **{
        name: (getattr(jnp, name), 20)
        for name in "log1p expm1 tan sinh cosh tanh arcsin arccos arctan arcsinh arccosh arctanh".split()
    },
}


@pytest.mark.parametrize("name", SPECIAL)
def test_size_of_special_functions(name):
    function, most = SPECIAL[name]
    programs, both = Programs({}), jax.value_and_grad(lambda x: function(x).sum())
    with tracing(), betainc.differentiable():
        programs.add("f", lambda x, data: dict(enumerate(both(x))), [spec((3,), "float64")])
    operations = re.findall(r"= \"?(?:stablehlo|chlo)\.(?!constant|broadcast_in_dim)", programs.lower()[0]["f"][0])
    assert 0 < len(operations) <= most


def test_betaln():
    """Both branches and their border, ties and negative arguments. For an integer n, B(a, n) is a finite product."""
    a, n = np.meshgrid([1e-8, 0.3, 1.0, 9.99, 10.0, 37.5, 1e4, 1e12, -0.5, -20.25], [1, 2, 10, 300])
    terms = [[x + np.arange(k) for x, k in zip(*row, strict=True)] for row in zip(a, n, strict=True)]
    value = scipy.special.gammaln(n) - [[np.log(abs(t)).sum() for t in row] for row in terms]
    slope = [[-np.sum(1 / t) for t in row] for row in terms]
    for f in (betaln.betaln, lambda a, b: betaln.betaln(b, a)):
        found = jax.jvp(lambda a, f=f: f(a, n.astype(float)), (a,), (np.ones_like(a),))
        np.testing.assert_allclose(found, [value, slope], rtol=1e-12, atol=1e-14)
