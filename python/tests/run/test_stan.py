"""Stan programs, as a file and as text."""

import numpy as np
import pytest

import drey

PROGRAM = """// Größe
data { int N; vector[N] y; }
parameters { real mu; }
model { y ~ normal(mu, 1); }
generated quantities { real twice = 2 * mu; }
"""
DATA = {"N": 4, "y": np.array([1.0, 2, 4, 3])}


def test_text_and_file(tmp_path):
    path = tmp_path / "mean.stan"
    path.write_text(PROGRAM, encoding="utf-8")
    text, file = (drey.sample(model, data=DATA, seed=1, progress=False) for model in (PROGRAM, path))
    assert np.array_equal(text["mu"], file["mu"]) and np.array_equal(text["twice"], 2 * text["mu"])
    assert text["mu"].mean() == pytest.approx(2.5, abs=4 * 0.5 / np.sqrt(1000))  # the posterior is N(2.5, 0.5)
    assert text.predict()["y"].shape == (4, 1000, 4)  # the run keeps the program


def test_errors_name_the_line():
    with pytest.raises(drey.InputError, match=r"(?s)^model\.stan.*4.*nu"):
        drey.sample(PROGRAM.replace("normal(mu", "normal(nu"), data=DATA, progress=False)
