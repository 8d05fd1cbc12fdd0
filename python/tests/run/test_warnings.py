"""Diagnostics and notes are Python warnings, whatever the progress display does."""

import os
import re
import shutil
import warnings
from pathlib import Path

import numpy as np
import pytest

import drey

TWO_MODES = "parameters { real a; } model { a ~ normal(0, 10); 25 ~ normal(a^2, 0.1); }"
BOTH = [{"a": 5}, {"a": -5}] * 2


def test_every_kind_has_a_class():
    source = (Path(__file__).parents[3] / "internal" / "text" / "message" / "warning.go").read_text()
    kinds = re.findall(r'Kind = "(\w+)"', source)
    assert len(kinds) > 20
    assert [drey.warnings.of_kind(kind).kind for kind in kinds] == kinds
    assert drey.warnings.of_kind("of_a_later_version") is drey.warnings.DreyWarning


def test_without_progress(capfd):
    """Python's default filter shows a repeated warning once, but each of these fits needs its own."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("default")
        for _ in range(2):
            drey.sample(TWO_MODES, init=BOTH, draws=200, seed=1, progress=False)
    modes = [w for w in caught if w.category is drey.warnings.MultimodalityWarning]
    assert [w.filename for w in modes] == [__file__] * 2
    assert "drey help diagnostics multimodality" in str(modes[0].message)
    assert capfd.readouterr().err == ""


def test_escalation_keeps_a_named_directory(tmp_path):
    with warnings.catch_warnings(), pytest.raises(drey.warnings.MultimodalityWarning):
        warnings.simplefilter("error", drey.warnings.DreyWarning)
        drey.sample(TWO_MODES, init=BOTH, draws=200, seed=1, dir=tmp_path / "run", progress=False)
    assert drey.open(tmp_path / "run")["a"].shape == (4, 200)


def test_a_good_run_has_none():
    with warnings.catch_warnings():
        warnings.simplefilter("error", drey.warnings.DreyWarning)
        drey.sample("parameters { real a; } model { a ~ normal(0, 1); }", seed=1)


def test_notes():
    data = {"y": np.array([1.0, 2, np.nan, 4, 3, 5])}
    with pytest.warns(drey.warnings.NoteWarning, match="missing"):
        drey.formula("y ~ 1", data, seed=1, progress=False)


def test_advice_about_starting_has_keywords():
    with pytest.raises(drey.Error, match='start elsewhere: init="feasible", init="prior"'):
        drey.sample("parameters { real x; } model { target += log(-1 - x^2); }", progress=False)


def test_advice_to_resume_names_a_run_that_exists():
    with pytest.raises(drey.Error, match="drey resume") as raised:
        drey.sample("eight-schools", kernel="nuts", chains=1, warmup=10**9, max_time="1s", progress=False)
    directory = str(raised.value).rpartition("drey resume ")[2]
    assert os.path.isfile(os.path.join(directory, "run.json"))
    shutil.rmtree(directory)
