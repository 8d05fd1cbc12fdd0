"""drey.fit finds the values of numpyro.param."""

import numpy as np
import pytest

import drey

numpyro = pytest.importorskip("numpyro")
dist = numpyro.distributions

Y = np.array([-1.0, 0.5, 2.0, 4.5, 6.0])


def levels(n, y=None):
    centre = numpyro.param("centre", 0)
    with numpyro.plate("row", n):
        spread = numpyro.param("spread", 1.0, constraint=dist.constraints.positive)
        numpyro.sample("y", dist.Normal(numpyro.sample("z", dist.Normal(centre, spread)), 1), obs=y)


@pytest.mark.filterwarnings("ignore::drey.warnings.VariationalAccuracyWarning")
def test_params_make_the_evidence_largest():
    """y is Normal(centre, √(spread² + 1)). With a Jacobian spread would be 0.4 larger."""
    fit = drey.fit(levels, 5, y=Y, seed=1, draws=1000, progress=False)
    assert np.allclose(fit["centre"], Y.mean(), atol=0.05) and np.allclose(fit["spread"], np.sqrt(Y.var() - 1), atol=0.05)
    new = fit.predict({"n": 7}, new_groups=True)["y"]
    assert abs(new.mean() - Y.mean()) < 0.05 + 4.5 * Y.std() / np.sqrt(new.size)


@pytest.mark.filterwarnings("ignore::drey.warnings.VariationalAccuracyWarning")
@pytest.mark.filterwarnings("ignore::drey.warnings.VariationalConvergenceWarning")
def test_params_begin_at_their_first_values(tmp_path):
    fit = drey.fit(levels, 5, y=Y, seed=1, draws=10, steps=1, learning_rate=1e-9, dir=tmp_path / "fit", progress=False)
    assert np.allclose(fit["centre"], 0, atol=1e-6) and np.allclose(fit["spread"], 1)
    with pytest.raises(drey.Error, match="exported to be fitted"):
        drey.sample(tmp_path / "fit" / "model.drey", progress=False)
