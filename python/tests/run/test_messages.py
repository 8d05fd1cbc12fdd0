"""Errors and advice are phrased in Python from the fields that the program gives them."""

import numpy as np
import pytest

import drey
from drey import messages


def option(name, **fields):
    return {"text": "--flag", "option": name, **fields}


@pytest.mark.parametrize(
    ("parts", "text"),
    [
        (["try ", option("target-accept", value=0.95), "."], "try target_accept=0.95."),
        ([option("warmup", value=200), " ", option("draws", value=400)], "warmup=200, draws=400"),
        ([option("kernel", value="gibbs(tempering: a b)")], 'kernel="gibbs(tempering: a b)"'),
        ([option("overwrite", value=True), " or another ", option("out")], "overwrite=True or another dir"),
        ([option("data", placeholder="FILE")], "data=FILE"),
        ([option("transport", command="run")], "drey.sample(transport=…)"),
        ([option("draws", command="extend", value=400)], "increase draws= by 400"),
        ([{"text": "drey rm", "command": "rm"}], "drey rm"),
        (["drop the rows", {"text": ", or use model.Partial", "go_remedy": "missing_values"}], "drop the rows"),
        (["prose with --chains 4"], "prose with --chains 4"),
    ],
)
def test_phrasing(parts, text):
    parts = [{"text": part} if isinstance(part, str) else part for part in parts]
    assert messages.phrase({"text": "", "parts": parts}) == text


def test_a_message_without_parts_is_shown_as_it_is():
    assert messages.phrase({"text": "run again with --chains 4"}) == "run again with --chains 4"


def test_errors_have_keywords_and_kinds(tmp_path):
    (tmp_path / "file").touch()
    with pytest.raises(drey.InputError, match="overwrite=True") as error:
        drey.sample("eight-schools", dir=tmp_path, progress=False)
    assert error.value.kind == "invalid_input"
    with pytest.raises(drey.InputError) as error:
        drey.sample("radon", data={"y": [1.0, None], "county": ["a", "b"], "floor": [0, 1]}, progress=False)
    assert error.value.kind == "missing_values"
    assert str(error.value).endswith("leave the rows out") and "data.json" not in str(error.value)


def test_names_in_the_data_are_not_taken_for_options():
    post = drey.formula("y ~ g", {"y": np.arange(6.0), "g": ["a", "b"] * 3}, draws=20, seed=1, progress=False)
    with pytest.raises(drey.InputError, match='"use --chains 4"'):
        post.predict({"g": ["use --chains 4"]})


def test_advice_has_keywords(recwarn):
    post = drey.sample("eight-schools", chains=1, draws=50, seed=1)
    said = " ".join(str(w.message) for w in recwarn)
    assert "(chains=4)" in said and "--" not in said
    (single,) = (w for w in post.summary().run["warnings"] if "--chains 4" in w["text"])
    assert single["kind"] == "r_hat" and {"text": "--chains 4", "option": "chains", "value": 4} in single["parts"]
