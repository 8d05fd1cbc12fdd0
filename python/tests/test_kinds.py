"""Models of every kind that an export once stumbled over are written in what drey reads; integration/imported runs them."""

import pathlib
import sys

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
import pytest
from jax.experimental import checkify
from numpyro.contrib.control_flow import scan
from numpyro.distributions import constraints

from drey_export import ExportError, numpyro_model
from test_model import contents, site

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "fixtures"))

import kinds  # noqa: E402


def exported(tmp_path, name):
    model, arguments = kinds.MODELS[name]
    args, kwargs = arguments()
    numpyro_model(model, args, kwargs, tmp_path / "m.drey")
    return contents(tmp_path / "m.drey")


def test_small_integers(tmp_path):
    manifest, entries = exported(tmp_path, "small_integers")
    assert {c["name"]: c["dtype"] for c in manifest["columns"]} == {"group": "i32", "y": "u32", "constant_0": "i32"}
    assert site(manifest, "wrapped")["dtype"] == "i32" and site(manifest, "y")["dtype"] == "u32"
    assert b"xi8>" in entries["constrain.mlir"]  # so that 100·2 is -56, as in JAX


def test_latent_sites_beside_summed_ones(tmp_path):
    pytest.importorskip("funsor")
    manifest, _ = exported(tmp_path, "regimes")
    assert manifest["dimension"] == 2 + 2 + 12
    assert manifest["programs"]["constrain"]["outputs"] == ["stay", "mean", "level", "doubled"]
    assert site(manifest, "level")["shape"] == [12]


def test_a_sampler_that_jax_cannot_trace_costs_the_draws(tmp_path):
    manifest, _ = exported(tmp_path, "own_sampler")
    assert "predictive" not in manifest["programs"] and "kinds.py" in manifest["unavailable"]["predictive"]


def test_operations_that_few_models_need(tmp_path):
    _, entries = exported(tmp_path, "advertising")
    for name in (b"stablehlo.convolution", b"stablehlo.scatter", b"chlo.polygamma"):
        assert name in entries["log_density.mlir"]


def test_starts_are_tried_as_often_as_numpyro_does(tmp_path):
    def model():
        scale = numpyro.sample("scale", dist.Normal(0, 1).expand([5]))
        numpyro.sample("y", dist.Normal(0, scale), obs=np.ones(5))  # one start in 32 has legal scales

    numpyro_model(model, path=tmp_path / "m.drey")


def test_scans_carry_numbers_from_before_x64(tmp_path):
    level = np.float32(0.5)  # as JAX makes numbers while x64 is off

    def model(y):
        drift = numpyro.sample("drift", dist.Normal(0, 1))
        scan(lambda x, y: (x + drift, numpyro.sample("y", dist.Normal(x, 1), obs=y)), jnp.asarray(level), y)

    numpyro_model(model, (np.arange(5, dtype=np.float32),), path=tmp_path / "m.drey")


def test_supports_that_compute_with_other_sites(tmp_path):
    class Below(dist.Normal):
        @constraints.dependent_property
        def support(self):
            return constraints.less_than(2 * self.scale)

    def model(y):
        numpyro.sample("y", Below(0.0, numpyro.sample("scale", dist.LogNormal(0, 1))), obs=y)

    numpyro_model(model, (np.array([-1.0, 0.5]),), path=tmp_path / "m.drey")


def test_modules_keep_the_parameters_that_they_make(tmp_path):
    def model():
        weights = numpyro.param("weights")  # as flax_module asks for them
        if weights is None:
            weights = numpyro.param("weights", jnp.arange(3.0))
        numpyro.sample("y", dist.Normal(weights * numpyro.sample("x", dist.Normal(0, 1)), 1), obs=np.ones(3))

    numpyro_model(model, path=tmp_path / "m.drey")


def halves():
    x = numpyro.sample("x", dist.Normal(0, 1).expand([4]))
    numpyro.factor("f", (x.astype(jnp.float16) * 2).sum())


@jax.jit
def careful(x):
    checkify.check(x < 1e9, "x is large")
    return jax.lax.cond(x > 0, lambda: jax.debug.print("x is {}", x), lambda: None)


def printing():
    x = numpyro.sample("x", dist.Normal(0, 1))
    jax.debug.print("x is {}", x)
    careful(x)
    numpyro.sample("y", dist.Normal(x, 1), obs=0.5)


def circulant():
    z = numpyro.sample("z", dist.CirculantNormal(jnp.zeros(2050), covariance_rfft=jnp.ones(1026)))  # too large
    numpyro.sample("y", dist.Normal(z[:4], 1), obs=np.ones(4))


def unsymmetric():
    x = numpyro.sample("x", dist.Normal(0, 1).expand([3, 3]).to_event(2))
    numpyro.sample("y", dist.Normal(jnp.linalg.eigvals(x).real, 1), obs=np.ones(3))


def without_value():
    numpyro.sample("y", dist.Normal(numpyro.param("slope") * numpyro.sample("x", dist.Normal(0, 1)), 1), obs=0.5)


def multinomial():
    numpyro.sample("k", dist.Multinomial(3, np.array([0.5, 0.5])))


@pytest.mark.parametrize(
    "model, line, message",
    [
        (halves, 2, r"f16 \({}\), which drey lacks: compute in 32"),
        (circulant, 1, r"fft.*\(the density of 'z', {}\).*a product with matrices"),
        (unsymmetric, 2, r"calls eig \({}\).*use eigh if the matrix is symmetric"),
        (without_value, 1, r"^{}: numpyro.param\('slope'\) has no value"),
        (multinomial, 1, r"^{}: the latent site 'k' is discrete.*sum it out"),
    ],
)
def test_refused(tmp_path, model, line, message):
    with pytest.raises(ExportError, match=message.format(f"test_kinds.py:{model.__code__.co_firstlineno + line}")):
        numpyro_model(model, path=tmp_path / "m.drey")
    assert list(tmp_path.iterdir()) == []


def test_printing_is_left_out(tmp_path):
    numpyro_model(printing, path=tmp_path / "m.drey")
    _, entries = contents(tmp_path / "m.drey")
    assert b"custom_call" not in entries["log_density.mlir"]
