"""Correlated random slopes as PyMC's users write them, with LKJCholeskyCov."""

import numpy as np
import pytest

import drey

pm = pytest.importorskip("pymc", reason="skipped: no PyMC")

GROUPS, TERMS = 30, 4


def slopes(sds, prior_scale):
    rng = np.random.default_rng(1)
    group = np.repeat(np.arange(GROUPS), 20)
    x = rng.normal(size=(group.size, TERMS))
    y = (rng.normal(size=(GROUPS, TERMS))[group] * sds * x).sum(1) + rng.normal(size=group.size)
    with pm.Model() as model:
        factor, _, _ = pm.LKJCholeskyCov("factor", n=TERMS, eta=2, sd_dist=pm.HalfNormal.dist(prior_scale, shape=TERMS))
        effects = pm.math.dot(factor, pm.Normal("z", shape=(TERMS, GROUPS))).T
        pm.Normal("y", (effects[group] * x).sum(1), pm.HalfNormal("sigma", 2), observed=y)
    return model


def conflicts(post):
    return [conflict["site"] for conflict in post.run["prior_data_conflict"]["conflicts"]]


def test_standard_deviations_near_zero():
    """They make a funnel in PyMC's coordinates, where the prior's density also rises without bound."""
    post = drey.sample(slopes([1, 0.1, 0, 0], 1), seed=1, progress=False)
    assert "block transport map" in post.run["plan"]["summary"]
    summary = post.summary()
    assert min(summary[f"factor_stds[{k}]"]["ess_tail"] for k in range(TERMS)) > 1000
    assert conflicts(post) == []


def test_conflict_is_still_found():
    assert conflicts(drey.sample(slopes([2, 2, 2, 2], 0.1), seed=1, progress=False)) == ["factor"]
