"""extra_fields=("~z.SITE",) keeps a site out of the run's files."""

import os
import pickle

import numpy as np
import pytest
from test_interrupts import handler, press_while_sampling  # noqa: F401 (handler is a fixture)
from test_process import ENDLESS

import drey

numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")
dist, infer = numpyro.distributions, drey.numpyro

Y = np.array([1.0, -0.5, 2, 0.3, 1.1, -1])

pytestmark = pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning")


def groups():
    scale = numpyro.sample("scale", dist.LogNormal(0, 0.5))
    with numpyro.plate("group", len(Y)):
        effect = numpyro.sample("effect", dist.Normal(0, scale))
        numpyro.deterministic("double", 2 * effect)
        numpyro.sample("y", dist.Normal(numpyro.deterministic("mean", effect + 1), 1), obs=Y)


def run(*fields, **options):
    mcmc = infer.MCMC(infer.NUTS(groups), num_warmup=200, num_samples=100, num_chains=2, progress_bar=False, **options)
    mcmc.run(1, extra_fields=fields)
    return mcmc


def stored(mcmc):
    return {site["name"] for site in mcmc.posterior.run["schema"]["sites"]}


def test_it_adds_to_the_options():
    mcmc = run("~z.mean", "~z.unknown", "~z.y", exclude="double")
    assert stored(mcmc) == set(mcmc.get_samples()) == {"scale", "effect"}
    assert stored(run("~z.mean", save=["scale", "effect", "mean"])) == {"scale", "effect"}


@pytest.mark.parametrize("kernel", ["nuts", "split"])
def test_the_state_has_a_latent_site_that_was_not_stored(kernel):
    """The checkpoints of split are in the coordinates of its transport map."""
    mcmc = run("~z.effect", kernel=kernel)
    assert stored(mcmc) == {"scale", "double", "mean"}
    last = {name: x[:, -1] for name, x in mcmc.get_samples(group_by_chain=True).items()}
    state = pickle.loads(pickle.dumps(mcmc)).last_state
    np.testing.assert_allclose(state.z["effect"], last["double"] / 2, atol=1e-6)
    np.testing.assert_allclose(state.z["scale"], np.log(last["scale"]), atol=1e-6)
    mcmc.post_warmup_state = state
    mcmc.run(2, extra_fields=("~z.effect",))
    assert mcmc.posterior.run["settings"]["warmup"] == 0


@pytest.mark.skipif(os.name == "nt", reason="skipped: no signals on Windows")
def test_the_state_of_a_run_that_stopped_within_a_block(monkeypatch):
    mcmc = infer.MCMC(infer.NUTS(groups), num_warmup=200, num_samples=ENDLESS[1], progress_bar=False)
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        press_while_sampling(patch)
        mcmc.run(1, extra_fields=("~z.effect",))
    np.testing.assert_allclose(mcmc.last_state.z["effect"], mcmc.get_samples()["double"][-1] / 2, atol=1e-6)
    mcmc.post_warmup_state, mcmc.num_samples = mcmc.last_state, 10
    mcmc.run(2, extra_fields=("~z.effect",))
    assert mcmc.posterior.run["settings"]["warmup"] == 0


@pytest.mark.filterwarnings("error::drey.warnings.UncheckedModelWarning")
def test_a_site_without_freedom_beside_it():
    def model():
        numpyro.sample("one", dist.Dirichlet(np.ones(1)))
        numpyro.sample("b", dist.Normal(numpyro.sample("a", dist.Normal(0, 1)), 1))

    mcmc = infer.MCMC(infer.NUTS(model), num_warmup=100, num_samples=10, progress_bar=False)
    mcmc.run(1, extra_fields=("~z.b",))
    assert {name: x.shape for name, x in mcmc.last_state.z.items()} == {"one": (0,), "a": (), "b": ()}


def test_all_sites():
    mcmc = run("~z.scale", "~z.effect", "~z.double", "~z.mean")
    assert stored(mcmc) == {"scale"} and mcmc.get_samples() == {}


def test_a_latent_site_that_is_needed():
    with pytest.warns(drey.warnings.NoteWarning, match="stores 'effect' after all"):
        mcmc = run("z.scale", "~z.effect", "~z.mean")
    assert stored(mcmc) == {"scale", "effect", "double"} and set(mcmc.get_samples()) == {"scale", "double"}
