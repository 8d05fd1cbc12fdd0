"""A reused export is the file that a new one would be, and whatever could change that file prevents its reuse."""

import types
import zipfile

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
import pytest

import drey_export
from drey_export import model as of_numpyro
from drey_export import pymc as of_pymc
from drey_export import reuse, widening


class Anew(BaseException):
    """The model is being exported again."""


@pytest.fixture
def exports(monkeypatch, tmp_path):
    """Calls export(path) in one of three ways, and returns the file's entries."""
    path = tmp_path / "model.drey"

    def written(export):
        export(path)
        with zipfile.ZipFile(path) as archive:
            return {name: archive.read(name) for name in archive.namelist()}

    def refuse(*_):
        raise Anew

    def reused(export):
        with monkeypatch.context() as patch:
            patch.setattr(of_numpyro, "_Model", refuse)
            patch.setattr(of_pymc, "_Model", refuse)
            try:
                return written(export)
            except Anew:
                return None

    def fresh(export):
        reuse._kept.clear()
        return written(export)

    return types.SimpleNamespace(any=written, reused=reused, fresh=fresh)


STATE = types.SimpleNamespace()


class Tilted(dist.Normal):
    def log_prob(self, value):
        return super().log_prob(value) + STATE.tilt * value

    def sample(self, key, sample_shape=()):
        return super().sample(key, sample_shape) + STATE.shift


def regression(x, group, y, scale=1.0):
    with numpyro.plate(STATE.plate, 2):
        a = numpyro.sample(STATE.name, STATE.prior(0, STATE.sd))
    mean = a[group] + numpyro.param("slope", STATE.slope) * x + STATE.offsets + (STATE.times - 1.7e9)
    numpyro.deterministic("stored", a * STATE.unit)
    with numpyro.handlers.scale(scale=STATE.weight):
        numpyro.sample("y", Tilted(jnp.tanh(mean) if STATE.squash else mean, scale), obs=y)


def first_state():
    state = dict(plate="group", name="a", prior=dist.Normal, sd=2.0, slope=0.5, unit=3, weight=1.0, squash=False)
    vars(STATE).update(state, tilt=0.1, shift=0.0, offsets=np.linspace(0, 1, 20), times=1.7e9 + np.arange(20.0))
    return {"x": np.linspace(0, 1, 20), "group": np.arange(20) % 2, "y": np.ones(20)}


@pytest.mark.parametrize("x64", [False, True])
def test_numpyro(exports, x64):
    def export(**options):
        return lambda path: drey_export.numpyro_model(regression, (), data, path, **options)

    with widening.x64(x64):
        data = first_state()
        first = exports.fresh(export())
        changes = [
            *({"sd": 2.5}, {"sd": 2 + 1e-9}, {"prior": dist.Cauchy}, {"squash": True}, {"unit": 4}, {"weight": 2.0}),
            *({"name": "b"}, {"plate": "town"}, {"slope": 0.6}, {"tilt": 0.2}, {"shift": 1.0}),
            {"times": STATE.times + 1},  # the same in float32
        ]
        for change in changes:
            vars(STATE).update(change)
            assert exports.reused(export()) is None, change
            first_state()
        for change in ({"scale": 2.0}, {"y": None}, {"y": np.ones(20, int)}, {"x": jnp.linspace(0, 1, 20)}):
            data = first_state() | change
            assert exports.reused(export()) is None, change
        data = first_state()
        labels = {"coords": {"group": ["u", "v"]}}, {"dims": {"y": ["row"]}}, {"name": "m"}
        for options in (*labels, {"fit_params": True}):
            assert exports.reused(export(**options)) is None, options
        with widening.x64(not x64):
            assert exports.reused(export()) is None
        with jax.threefry_partitionable(False):
            assert exports.reused(export()) is None
        assert exports.reused(export()) == first

        # x had the values of the captured offsets, which must not change with it.
        data["x"] += 1
        data |= {"y": np.arange(20.0), "group": np.arange(20) // 10}
        second = exports.reused(export())
        assert second == exports.fresh(export()) != first

        STATE.offsets[7] += 1
        assert exports.reused(export()) is None
        third = exports.any(export())
        changed, STATE.offsets = STATE.offsets, STATE.offsets.copy()
        assert exports.reused(export()) == third != second  # JAX remembers its float32 copy of the array
        changed[8] += 1
        assert exports.reused(export()) == third
        STATE.offsets = first_state()["x"]  # the first values again
        assert exports.reused(export()) == second


def test_numpyro_checks_other_data(exports):
    def counts(group, y):
        numpyro.sample("y", dist.Poisson(numpyro.sample("rate", dist.Exponential(np.ones(2)))[group]), obs=y)

    def export(group, y):
        return lambda path: drey_export.numpyro_model(counts, (np.array(group), np.array(y)), path=path)

    exports.fresh(export([0, 1], [3, 4]))
    with pytest.raises(drey_export.ExportError, match=r"group\[1\] = 2 is out of range"):
        exports.any(export([0, 2], [3, 4]))
    with pytest.raises(drey_export.ExportError, match="outside the support"):
        exports.any(export([0, 1], [3, -4]))


def test_numpyro_data_that_decide(exports):
    """NumPy reads the first model's data, and the export evaluates the second one to check its enumeration."""

    def centred(y):
        numpyro.sample("y", dist.Normal(numpyro.sample("mu", dist.Normal(float(np.mean(y) > 0))), 1), obs=y)

    def labelled(y):
        z = numpyro.sample("z", dist.Bernoulli(0.5))
        numpyro.sample("y", dist.Normal(numpyro.sample("mu", dist.Normal()) + z), obs=y)

    for model in (centred, labelled):

        def export(y, model=model):
            return lambda path: drey_export.numpyro_model(model, (np.array(y),), path=path)

        first = exports.fresh(export(1.0))
        assert exports.reused(export(1.0)) == first and exports.reused(export(2.0)) is None


def test_numpyro_custom_derivative(exports):
    doubled = jax.custom_jvp(lambda x: 2 * x)
    doubled.defjvps(lambda t, *_: STATE.slope * t)

    def model():
        numpyro.factor("f", doubled(numpyro.sample("x", dist.Normal())))

    def export(path):
        drey_export.numpyro_model(model, path=path)

    STATE.slope = 2.0
    exports.fresh(export)
    assert exports.reused(export) is None


@pytest.fixture
def pm():
    return pytest.importorskip("pymc", reason="skipped: no PyMC")


def test_pymc(exports, pm):
    offsets, STATE.sd = np.linspace(0, 1, 20), 2.0
    with pm.Model(coords={"row": range(20)}) as model:
        x, group = pm.Data("x", offsets.copy(), dims="row"), pm.Data("group", np.arange(20) % 2, dims="row")
        a = pm.CustomDist("a", logp=lambda value: -(value**2) / STATE.sd, shape=(pm.Data("groups", 2.0).astype(int),))
        b = pm.Normal("b", pm.Data("centre", 0.0))
        pm.Poisson("y", pm.math.exp(a[group] + b * x + offsets), observed=pm.Data("seen", np.ones(20)), dims="row")

    def export(**options):
        return lambda path: drey_export.pymc_model(model, path, **{"initvals": [{}], "predictive": False, **options})

    first = exports.fresh(export())
    new = {"x": offsets + 1, "group": np.arange(20) // 10, "seen": np.arange(20.0)}
    pm.set_data(new, model, coords={"row": [f"r{i}" for i in range(20)]})
    second = exports.reused(export())
    assert second == exports.fresh(export()) != first

    for name, value in {"groups": 3, "centre": 1.0}.items():  # a shape, and the initial point
        before = model[name].get_value()
        pm.set_data({name: value}, model)
        assert exports.reused(export()) is None, name
        pm.set_data({name: before}, model)
    for options in ({"initvals": [{"b": 1}]}, {"initvals": []}, {"predictive": True}, {"transformed": True}):
        assert exports.reused(export(**options)) is None, options
    for thing, attribute, value in ((STATE, "sd", 3.0), (model, "check_bounds", False)):
        before = getattr(thing, attribute)
        setattr(thing, attribute, value)
        assert exports.reused(export()) is None, attribute
        setattr(thing, attribute, before)
    model.set_initval(b, 1.0)
    assert exports.reused(export()) is None
    model.set_initval(b, None)
    assert exports.reused(export()) == second

    pm.set_data({"group": np.arange(20) % 3}, model)
    assert exports.reused(export()) is None
    pm.set_data(new, model, coords={"row": [f"r{i}" for i in range(20)]})
    offsets[3] += 1  # PyTensor's constant may share the array
    assert exports.any(export()) == exports.fresh(export())
    with model:
        pm.Potential("penalty", -(b**2))
    assert exports.reused(export()) is None


def test_pymc_data_that_stay_constants(pm):
    import pytensor.tensor as pt

    from drey_export import data_inputs

    with pm.Model() as model:
        x, group, mask = pm.Data("x", np.arange(3.0)), pm.Data("group", np.arange(3)), pm.Data("mask", np.ones(3))
        a = pm.Normal("a", shape=group.max() + 1)
        root = pt.linalg.cholesky(pm.Data("covariance", np.eye(3)))
        pm.Binomial("n", pm.Data("trials", np.full(3, 5)), 0.5)
        pm.Normal("y", (root @ a + x - x.mean())[mask > 0], shape=x.shape, observed=pm.Data("seen", np.ones(3)))
    assert [v.name for v in data_inputs.replaceable(model)] == ["x", "seen"]
