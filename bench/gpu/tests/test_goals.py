"""Tests the comparisons of fits on constructed records."""

import unittest

from bench.gpu import goals


def fit(model, tool, wall, seed=1, status="ok", **facts):
    record = {"case": f"{model}/{tool}/cold/{seed}", "model": model, "tool": tool, "cache": "cold", "status": status}
    time = {"limit_seconds": wall} if status == "limit" else {"wall_seconds": wall, "converged": True}
    return record | time | facts


class GoalsTest(unittest.TestCase):
    def test_speed_up_is_over_the_fastest_converged_peer(self):
        cases = [
            *(fit("irt", "drey", seconds, seed) for seed, seconds in enumerate((4, 5, 9))),
            fit("irt", "drey:stop", 1, converged=False),
            fit("irt", "wasm", 2),
            fit("irt", "numpyro:f32", 10, converged=False),
            fit("irt", "numpyro:f64", 40),
            fit("irt", "blackjax:f64", 40, status="limit"),
            fit("irt", "blackjax:many", 3, status="cut"),
        ]
        text = goals.tables(cases)[0]
        self.assertIn("| `irt` | 5.0 | drey | 40 | numpyro:f64 | 3 | 8.0× |", text)
        self.assertIn("| 8.0× (1 of 6) |", text)

    def test_limit_gives_a_lower_bound(self):
        cases = [
            *(fit(model, "drey", 5) for model in ("irt", "gp", "schools")),
            fit("irt", "numpyro:f32", 100, status="limit"),
            fit("gp", "numpyro:f32", 25),
            fit("schools", "numpyro:f32", 1),
            fit("tennis", "drey", 100, status="limit"),
            fit("tennis", "numpyro:f32", 100, status="limit"),
        ]
        text = goals.tables(cases)[0]
        self.assertIn("| over 100 | numpyro:f32 | 1 | over 20× |", text)
        self.assertIn("| `tennis` | over 100 | drey | over 100 | numpyro:f32 | 1 | – |", text)
        self.assertIn("| over 10× (2 of 6) |", text)

    def test_auto_is_compared_with_the_better_engine(self):
        cases = [fit("gp", "drey", 4), fit("gp", "wasm", 90, status="limit"), fit("gp", "auto", 6, engine="xla:cuda")]
        self.assertIn("| `gp` | 4.0 | over 90 | 6.0 | xla:cuda | 1.5× |", goals.tables(cases)[1])

    def test_step_is_compared_with_the_faster_form_of_the_yardstick(self):
        forms = [(4, "f32", 5e-5), (4, "f32", 4e-5), (4, "f64", 1e-5), (8, "f32", 1e-5)]
        passes = [dict(zip(("chains", "precision", "seconds"), form, strict=True)) for form in forms]
        times = {"device": {"busy_seconds": 0.5}, "seconds": {"sampling": 2}}
        run = fit("crossed", "drey", 5, chains=4, leapfrogs=20_000, step_precision="f32", **times)
        text = goals.tables([run, {"case": "yardstick", "status": "ok", "passes": passes}])[2]
        self.assertIn("| 4 | f32 | 100 | 40 | 2.5× |", text)
