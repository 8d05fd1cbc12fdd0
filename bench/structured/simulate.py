"""Simulates the benchmark's data: a table for each multilevel model, and Stan's data for the others."""

from collections.abc import Sequence
from typing import Any, TypeAlias

import numpy as np
import pandas as pd
from numpy.random import RandomState  # unlike Generator, its streams never change between versions of NumPy
from numpy.typing import NDArray

Array: TypeAlias = NDArray[Any]
StanData = dict[str, Any]


def memberships(rng: RandomState, rows: int, levels: int, imbalance: float) -> Array:
    """Assigns rows to levels, in random order. No level is empty, and log sizes have an sd of about `imbalance`."""
    weights = rng.lognormal(sigma=imbalance, size=levels)
    sizes = 1 + rng.multinomial(rows - levels, weights / weights.sum())
    return rng.permutation(np.repeat(np.arange(levels), sizes))


def factor(codes: Array) -> pd.Categorical:
    """Labels the codes so that alphabetical and numerical order agree, and no tool takes them for numbers."""
    return pd.Categorical.from_codes(codes, [f"k{level:06}" for level in range(codes.max() + 1)])


def covariate(rng: RandomState, rows: int) -> Array:
    return rng.standard_normal(rows).round(3)


def outcome(rng: RandomState, predictor: Array, family: str) -> Array:
    if family == "bernoulli":
        return (rng.logistic(size=len(predictor)) < predictor).astype(int)
    return np.round(rng.normal(predictor), 3)


def crossed(rng: RandomState, rows: int, users: int, items: int, family: str) -> pd.DataFrame:
    """Ratings of items by users, with a random intercept for each."""
    user, item, x = memberships(rng, rows, users, 0.8), memberships(rng, rows, items, 1.2), covariate(rng, rows)
    predictor = 0.3 + 0.5 * x + rng.normal(0, 0.6, users)[user] + rng.normal(0, 1, items)[item]
    return pd.DataFrame({"y": outcome(rng, predictor, family), "x": x, "user": factor(user), "item": factor(item)})


def grouped(rng: RandomState, rows: int, groups: int, slope_sd: float, family: str) -> pd.DataFrame:
    """Small groups whose intercepts have an sd of 1, and a correlation of 0.4 with their slopes."""
    group, x = memberships(rng, rows, groups, 0.3), covariate(rng, rows)
    intercepts = rng.standard_normal(groups)
    slopes = slope_sd * rng.normal(0.4 * intercepts, np.sqrt(1 - 0.4**2))
    predictor = 0.3 + intercepts[group] + (0.5 + slopes[group]) * x
    return pd.DataFrame({"y": outcome(rng, predictor, family), "x": x, "g": factor(group)})


def survey(rng: RandomState, rows: int) -> pd.DataFrame:
    """A poll for multilevel regression and poststratification (MRP), with four small factors and five interactions."""
    sizes = {"state": 50, "age": 6, "education": 5, "ethnicity": 4}
    codes = {name: memberships(rng, rows, levels, 0.8) for name, levels in sizes.items()}
    sds = {"state": 0.3, "age": 0.3, "education": 0.4, "ethnicity": 0.6}
    interactions = {"age_education": 0.1, "education_ethnicity": 0.15, "age_ethnicity": 0.0, "state_ethnicity": 0.2}
    interactions["state_age"] = 0.05
    for name in interactions:
        first, second = name.split("_")
        codes[name] = np.unique(codes[first] * sizes[second] + codes[second], return_inverse=True)[1]
    male, income = rng.randint(2, size=rows), covariate(rng, sizes["state"])[codes["state"]]
    predictor = -0.2 + 0.3 * male + 0.2 * income
    for name, sd in (sds | interactions).items():
        predictor += rng.normal(0, sd, codes[name].max() + 1)[codes[name]]
    columns = {"y": outcome(rng, predictor, "bernoulli"), "male": male, "income": income}
    return pd.DataFrame(columns | {name: factor(code) for name, code in codes.items()})


def rare_events(rng: RandomState, rows: int, clinics: int) -> pd.DataFrame:
    """An event in about 1 % of the rows, so that most clinics have none."""
    clinic, x, treated = memberships(rng, rows, clinics, 0.8), covariate(rng, rows), rng.randint(2, size=rows)
    predictor = -4.8 + 0.5 * x - 0.4 * treated + rng.normal(0, 0.8, clinics)[clinic]
    y = outcome(rng, predictor, "bernoulli")
    return pd.DataFrame({"y": y, "x": x, "treated": treated, "clinic": factor(clinic)})


def item_response(rng: RandomState, persons: int, items: int, answers: int) -> StanData:
    """A two-parameter logistic model, in which each person answers some of the items."""
    person: Array = np.arange(persons * answers) // answers
    item = rng.random_sample((persons, items)).argsort()[:, :answers].ravel()
    ability, difficulty = rng.standard_normal(persons), rng.standard_normal(items)
    predictor = rng.lognormal(sigma=0.3, size=items)[item] * (ability[person] - difficulty[item])
    y = outcome(rng, predictor, "bernoulli")
    return {"N": len(y), "P": persons, "I": items, "person": person + 1, "item": item + 1, "y": y}


def grid_field(rng: RandomState, side: int) -> tuple[StanData, Array]:
    """Returns the graph of a square grid, and a draw of its intrinsic CAR field with unit generalised variance.

    The grid's Laplacian is the Kronecker sum of two paths' Laplacians, so it suffices to diagonalise one path.
    """
    differences = np.diff(np.eye(side), axis=0)
    values, vectors = np.linalg.eigh(differences.T @ differences)
    vectors *= np.sign(vectors[0])  # LAPACK's signs are arbitrary
    sums = np.add.outer(values, values)
    variances = np.divide(1, sums, out=np.zeros_like(sums), where=sums > 1e-9)  # none for the constant vector
    scaling = np.exp(np.mean(np.log(vectors**2 @ variances @ vectors.T**2)))
    field = vectors @ rng.normal(0, np.sqrt(variances / scaling)) @ vectors.T
    areas = range(1, side**2 + 1)
    edges = [(a, a + 1) for a in areas if a % side] + [(a, a + side) for a in areas[:-side]]
    node1, node2 = np.transpose(edges)
    return {"N": side**2, "E": len(edges), "node1": node1, "node2": node2, "scaling": scaling}, field.ravel()


def disease_map(rng: RandomState, side: int) -> StanData:
    """Counts in the areas of a grid, from the BYM2 model with 80 % of the variance spatial."""
    graph, field = grid_field(rng, side)
    x, log_expected = covariate(rng, side**2), rng.normal(np.log(10), 0.5, side**2).round(3)
    effect = 0.6 * rng.normal(np.sqrt(0.8) * field, np.sqrt(0.2))
    return graph | {"x": x, "log_expected": log_expected, "y": rng.poisson(np.exp(log_expected + 0.2 * x + effect))}


def autoregression(rng: RandomState, shape: Sequence[int], phi: float, sd: float) -> Array:
    """Stationary AR(1) series along the first axis, whose innovations have this sd."""
    series = rng.normal(0, sd, shape)
    series[0] /= np.sqrt(1 - phi**2)
    for t in range(1, len(series)):
        series[t] += phi * series[t - 1]
    return series


def space_time(rng: RandomState, side: int, periods: int) -> StanData:
    """Counts by period and area: a spatial field, a random walk in time, and an AR(1) series for each area."""
    graph, field = grid_field(rng, side)
    log_expected, trend = rng.normal(np.log(10), 0.5, side**2).round(3), rng.normal(0, 0.08, periods).cumsum()
    log_rate = log_expected + 0.4 * field + trend[:, None] + autoregression(rng, (periods, side**2), 0.7, 0.15)
    return graph | {"T": periods, "log_expected": log_expected, "y": rng.poisson(np.exp(log_rate)).ravel()}


def volatility(rng: RandomState, days: int) -> StanData:
    log_variance = autoregression(rng, (days,), 0.98, 0.15) - 1
    return {"T": days, "y": rng.normal(0, np.exp(log_variance / 2)).round(5)}


def local_level(rng: RandomState, days: int) -> StanData:
    return {"T": days, "y": rng.normal(rng.normal(0, 0.1, days).cumsum()).round(3)}
