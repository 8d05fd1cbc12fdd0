"""drey.fit reads minibatches of the plates that have a subsample_size."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pytest

import drey

numpyro = pytest.importorskip("numpyro")
dist = numpyro.distributions

pytestmark = pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning")

Y = np.linspace(-2.0, 4.0, 200)  # sorted, so that no fixed minibatch stands for all rows
OPTIONS = {"seed": 1, "draws": 2000, "progress": False}


def location(y: Any) -> None:
    mu = numpyro.sample("mu", dist.Normal(0, 1))
    with numpyro.plate("row", len(y), subsample_size=20):
        numpyro.sample("y", dist.Normal(mu, 1), obs=numpyro.subsample(y, event_dim=0))


def check_location(fit: Any) -> None:
    """The posterior is normal. Without the factor 10 of a minibatch it would be three times as wide."""
    sd = (len(Y) + 1) ** -0.5
    assert fit["mu"].mean() == pytest.approx(Y.sum() * sd**2, abs=sd / 2)
    assert fit["mu"].std() == pytest.approx(sd, rel=0.2)
    assert fit.run["settings"]["guide_start"] == "init"  # the default of a fit to minibatches


def test_rows_in_memory(tmp_path: Path) -> None:
    fit = drey.fit(location, Y, dir=tmp_path / "fit", **OPTIONS)
    check_location(fit)
    with pytest.raises(drey.Error, match="importance weights need all rows"):
        drey.fit(tmp_path / "fit" / "model.drey", importance=4, **OPTIONS)
    check_location(drey.fit(tmp_path / "fit" / "model.drey", guide="surrogate-dais", **OPTIONS))


@pytest.mark.parametrize("examples", [7, 20])
def test_rows_from_a_file(tmp_path: Path, examples: int) -> None:
    np.savetxt(tmp_path / "rows.csv", Y, header="y", comments="")
    check_location(drey.fit(location, Y[:examples], data=tmp_path / "rows.csv", **OPTIONS))


def test_latent_rows_have_their_jacobians() -> None:
    """log z is normal given y, with the mean y / 2. A Jacobian that is scaled wrongly moves it by 0.25 or more."""

    def model(y: Any) -> None:
        with numpyro.plate("row", len(y), subsample_size=4) as index:
            z = numpyro.sample("z", dist.LogNormal(0, 1))
            numpyro.sample("y", dist.LogNormal(jnp.log(z), 1), obs=jnp.exp(y[index]))

    jnp = pytest.importorskip("jax.numpy")
    y = Y[::25]
    logs = np.log(drey.fit(model, y, steps=20000, **OPTIONS)["z"]).reshape(-1, len(y))
    assert logs.mean(0) == pytest.approx(y / 2, abs=0.1)
    assert logs.std(0) == pytest.approx(0.5**0.5, abs=0.1)


def test_a_guide_subsamples_only_the_models_plates() -> None:
    def guide(y: Any) -> None:
        numpyro.sample("mu", dist.Normal(numpyro.param("loc", 0.0), 1))
        numpyro.plate("rows", len(y), subsample_size=20)

    with pytest.raises(drey.ModelError, match="the plate 'rows', which the model lacks"):
        drey.fit(location, Y, guide=guide, **OPTIONS)


def test_discrete_sites_are_summed_over_all_rows(tmp_path: Path) -> None:
    """NumPyro would scale the terms inside the sum, which is another model."""
    pytest.importorskip("funsor")
    import drey_export
    from drey.results import program

    def mixture(y: Any) -> None:
        mu = numpyro.sample("mu", dist.Normal(0, 1))
        with numpyro.plate("row", len(y), subsample_size=20):
            z = numpyro.sample("z", dist.Bernoulli(0.5))
            numpyro.sample("y", dist.Normal(mu * z, 1), obs=numpyro.subsample(y, event_dim=0))

    drey_export.numpyro_model(mixture, (Y,), path=tmp_path / "m.drey", minibatches=True)
    manifest = program.read(str(tmp_path / "m.drey"))
    assert "plates" not in manifest and "each step reads all rows" in manifest["notes"][0]


@pytest.mark.long
def test_an_autoencoder_reaches_numpyros_elbo() -> None:
    """Seeds differ by up to 0.2 an image. A decoder that ignores z would be 7 lower."""
    from autoencoder import Autoencoder, images

    pixels, vae = images(256, 6), Autoencoder(hidden=12, latent=2, batch=32, steps=1500, rate=0.01)
    ours, theirs = vae.elbos(pixels, [vae.by_drey(pixels, 1).params, vae.by_numpyro(pixels, 1)])
    assert ours == pytest.approx(theirs, abs=0.5)
