"""PyMC models are drawn from as PyMC itself draws: its distributions one by one, from the prior and given the posterior."""

import numpy as np
import pytest

import drey

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")
stats = pytest.importorskip("scipy.stats")

import families  # noqa: E402

ROWS, CHAINS, DRAWS = 8, 2, 500
FEW = 60  # values of a discrete distribution, which a χ² test compares


def elements(x):
    """The elements of one draw, and the products of neighbours, with a row for each."""
    x = x.reshape(len(x), -1).astype(float)
    return np.hstack([x, np.round(x[:, :-1] * x[:, 1:], 9)]).T


def probability(x, y):
    """That two samples of one distribution differ as much, by a test for them."""
    values, counts = np.unique(np.concatenate([x, y]), return_counts=True)
    if len(values) >= FEW:
        return stats.ks_2samp(x, y).pvalue
    common = values[counts >= 20]  # rarer ones are taken together
    table = [[*((z == v).sum() for v in common), (~np.isin(z, common)).sum()] for z in (x, y)]
    table = np.array(table)[:, np.sum(table, 0) > 0]
    return stats.chi2_contingency(table).pvalue if table.shape[1] > 1 else 1.0


def test_every_distribution_is_known():
    assert set(pm.distributions.__all__) == set(families.DRAWN) | families.BY_PYMC | families.OTHERS


@pytest.mark.long
def test_families():
    """With PyTensor's own categorical draws, mixtures and hurdles have probabilities below 1e-20 here."""
    want, model = {}, pm.Model()
    for name, family in families.DRAWN.items():
        event = families.EVENTS.get(name, ())
        want[name] = pm.draw(family(shape=(ROWS * CHAINS * DRAWS, *event)), random_seed=1, mode="FAST_COMPILE")
        with model:
            model.register_rv(family(shape=(ROWS, *event)), name, observed=want[name][:ROWS])
    with model:
        pm.Normal("unrelated")
        post = drey.sample(chains=CHAINS, draws=DRAWS, warmup=100, seed=1, progress=False)
    found = {}
    for group in ("prior_predictive", "posterior_predictive"):
        drawn = post[group]
        for name, x in want.items():
            y = np.asarray(drawn[name]).reshape(x.shape)
            found |= {(group, name, i): probability(a, b) for i, (a, b) in enumerate(zip(elements(x), elements(y), strict=True))}
    assert {k: p for k, p in found.items() if p < 0.01 / len(found)} == {}


@pytest.mark.long
def test_what_jax_has_no_sampler_for():
    with pm.Model() as model:
        rate = pm.Gamma("rate", 9, 3)
        pm.HurdlePoisson("n", psi=0.6, mu=rate, observed=np.array([0, 1, 2, 0, 5]), shape=5)
    post = drey.sample(model, chains=CHAINS, draws=DRAWS, seed=1, progress=False)
    assert set(post.prior) == {"rate"}
    for group in ("prior_predictive", "posterior_predictive"):
        zeros = np.mean(np.asarray(post[group]["n"]) == 0)  # 5 of each draw, which depend on each other by the rate alone
        assert abs(zeros - 0.4) < 5 * np.sqrt(0.4 * 0.6 / (5 * CHAINS * DRAWS))
    assert post.predict()["n"].shape == (CHAINS, DRAWS, 5)
