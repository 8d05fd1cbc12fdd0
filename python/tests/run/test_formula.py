"""drey.formula: tables as Python has them."""

import numpy as np
import pytest

import drey


def test_categories_keep_their_order() -> None:
    pd = pytest.importorskip("pandas", reason="skipped: no pandas")
    random = np.random.default_rng(1)
    x = random.normal(size=300)
    names = ["it's bad", "fair; so so", "a|1"]
    taste = pd.Categorical.from_codes(np.digitize(2 * x + random.logistic(size=300), [-1, 1]), names, ordered=True)
    table = pd.DataFrame({"taste": taste, "x": x, "unused": pd.Categorical(["b"] * 300, ["b", "a"], ordered=True)})
    post = drey.formula("taste ~ x", table, priors={"x": "Normal(0, 5)"}, seed=1, draws=300, progress=False)
    assert abs(post["x"].mean() - 2) < 4 * post["x"].std()
    assert "threshold[it's bad|fair; so so]" in post.to_pandas()
    assert post.predict({"x": [9.0]})["taste"].mean() > 1.99


def test_mistakes() -> None:
    with pytest.raises(drey.InputError, match='no column "prize"'):
        drey.formula("y ~ prize", {"y": [1.0, 2.0, 4.0], "price": [1.0, 3.0, 2.0]}, family="gaussian", progress=False)


@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
@pytest.mark.filterwarnings("ignore::drey.warnings.PriorDataConflictWarning")
def test_event_and_old_priors(capsys: pytest.CaptureFixture[str]) -> None:
    table = {"ill": ["yes"] * 2 + ["no"] * 398 + ["yes"] * 80 + ["no"] * 320, "age": ["a"] * 400 + ["b"] * 400}
    post = drey.formula("ill ~ age", table, seed=1, draws=300)
    said = capsys.readouterr().err
    assert 'Event: ill = "yes".' in said
    assert 'Reference level: age = "a".' in said
    assert abs(post["age"].mean() - np.log(80 / 320 * 398 / 2)) < post["age"].std()
    old = drey.formula("ill ~ age; prior bambi", table, seed=1, draws=300, progress=False)
    assert old["age"].mean() < post["age"].mean() - post["age"].std()
