"""New data for a NumPyro model may not index beyond its parameters."""

import numpy as np
import pytest

import drey

numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")


def groups(group, y=None):
    level = numpyro.sample("level", numpyro.distributions.Normal(0, 10).expand([3]))
    mean = numpyro.deterministic("mean", level[group])
    numpyro.sample("y", numpyro.distributions.Normal(mean, 1), obs=y)


def test_new_group():
    post = drey.sample(groups, np.arange(3), np.arange(3.0), chains=2, warmup=100, draws=20, seed=1, progress=False)
    np.testing.assert_array_equal(post.predict({"group": np.array([0, -1])})["mean"], post["level"][..., [0, 2]])
    with pytest.raises(drey.InputError, match=r"group\[1\] = 3 is out of range .* 3 \(test_predict_indices.py:13\)"):
        post.predict({"group": np.array([0, 3])})
