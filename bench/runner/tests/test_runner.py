"""Checks the runner's own measurements. `make bench-suite` runs these first."""

import contextlib
import io
import subprocess
import sys
import tempfile
import unittest
import warnings
from pathlib import Path

import numpy as np
from bench.runner import diagnostics, peers, process, records
from bench.runner.cases import Model, model_words
from bench.runner.session import Session, Store
from bench.runner.tool import Sample, Tool
from bench.structured import simulate


def series(phi, draws=1000):
    return simulate.autoregression(np.random.RandomState(1), (draws, 4, 1), phi, 1).swapaxes(0, 1)


class Diagnostics(unittest.TestCase):
    def test_estimates_are_those_of_arviz(self):
        with warnings.catch_warnings(action="ignore"):
            import arviz as az
        shifted = series(0.3) + np.array([1, 0, 0, 0])[:, None, None]
        for draws in (series(-0.9), series(0), series(0.5, draws=502), series(0.98), shifted, series(0.5).round()):
            found, x = diagnostics.diagnose(draws), draws[:, :, 0]
            self.assertAlmostEqual(found["ess"], min(az.ess(x, method="bulk"), az.ess(x, method="tail")), delta=1)
            self.assertAlmostEqual(found["folded_ess"], az.ess(x, method="folded"), delta=1)
            self.assertAlmostEqual(found["r_hat"], az.rhat(x), delta=1e-5)
            self.assertAlmostEqual(found["means"][0][1] / az.mcse(x).item(), 1, delta=0.05)

    def test_the_worst_parameter_counts(self):
        both = diagnostics.diagnose(np.concatenate([series(0), series(0.98)], axis=2))
        self.assertEqual(both["ess"], diagnostics.diagnose(series(0.98))["ess"])

    def test_stuck_chains_have_no_ess(self):
        for draws in (np.ones((2, 100, 1)), np.full((2, 100, 1), np.nan)):
            self.assertEqual(diagnostics.diagnose(draws), {"problem": "stuck"})

    def test_selection_has_all_global_and_200_local_parameters(self):
        sites = [np.full((1, 2, *shape), i) for i, shape in enumerate([(3000,), (), (50,), (200,), (40, 15)])]
        self.assertEqual(np.bincount(diagnostics.select(sites)[0, 0]).tolist(), [67, 1, 50, 67, 66])

    def test_generated_quantities_are_not_measured(self):
        with tempfile.TemporaryDirectory() as folder:
            program = Path(folder, "model.stan")
            program.write_text("""parameters { real theta; }
                model { for (n in 1:2) { real v = n; real z = v; theta ~ normal(z, 1); } }
                generated quantities { int<lower=0> n = 1 > theta; vector[2] v; array[2] real z; real y = theta; }""")
            self.assertEqual(model_words(program) & {"theta", "n", "v", "z", "y"}, {"theta"})

    def test_constants_are_not_measured(self):
        x = np.random.RandomState(1).normal(size=(2, 10))
        sites = {"L": np.stack([1 + 1e-16 * x, x], axis=2), "fixed": np.ones((2, 10)), "empty": np.ones((2, 10, 0))}
        sites["impossible"] = np.full((2, 10), -np.inf)
        self.assertEqual([site.tolist() for site in diagnostics.varying(sites)], [x[:, :, None].tolist()])


class Tools(unittest.TestCase):
    def test_limit_and_failure_are_not_results(self):
        with self.assertRaises(process.OverLimit):
            process.run([sys.executable, "-c", "while True: pass"], limit=1)
        with self.assertRaises(subprocess.CalledProcessError):
            process.run(["false"], limit=1)

    def test_peak_memory_is_the_command_s_own(self):
        held = np.ones(25_000_000)
        self.assertLess(process.run(["true"], limit=1).megabytes, held.nbytes / 1e6 / 4)
        self.assertGreater(process.run([sys.executable, "-c", "b'x' * 10**8"], limit=10).megabytes, 100)

    def test_stan_matrices_are_column_major(self):
        with tempfile.TemporaryDirectory() as scratch:
            file = Path(scratch) / "chain.csv"
            file.write_text("# model\na,m.1.1,m.2.1,m.1.2,m.2.2\n# adaptation\n0,11,21,12,22\n1,0,0,0,0\n# time\n")
            sites = peers.read_stan_csv([file])
        self.assertEqual(sites["a"].tolist(), [[0, 1]])
        self.assertEqual(sites["m"][0, 0].tolist(), [[11, 12], [21, 22]])


class Sessions(unittest.TestCase):
    """The sampler is an autoregression, whose draws cost a stated time."""

    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory()), "records.jsonl")
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def race(self, limit, *entries):
        """Returns the phi, draws and limit of each run that was made."""
        made = []

        def sample(job):
            phi, draws = job.settings["phi"], job.settings["draws"]
            made.append((phi, draws, job.limit))
            if (seconds := draws * job.settings["cost"]) > job.limit:
                raise process.OverLimit
            return Sample({"seconds": seconds}, series(phi, draws))

        store = Store(self.path, {"ar": Tool(lambda: "1", sample)})
        Session(store, "s", Model("m", list), 1, limit).race(("ar", {"phi": p, "cost": c}) for p, c in entries)
        return made

    def test_a_run_is_lengthened_until_it_converges_and_then_limits_its_rivals(self):
        made = self.race(100, (0.85, 0.001), (0, 0.05))
        self.assertEqual(made, [(0.85, 1000, 100), (0.85, 2000, 100), (0, 1000, 2)])
        self.assertEqual([records.converged(r.result) for r in records.load(self.path)], [False, True, False])

    def test_only_missing_runs_and_those_under_a_lower_limit_are_repeated(self):
        self.assertEqual(self.race(10, (0, 0.05)), [(0, 1000, 10)])
        self.assertEqual(self.race(10, (0, 0.05)), [])
        self.assertEqual(self.race(60, (0, 0.05)), [(0, 1000, 60)])
        self.assertEqual(self.race(60, (0, 0.05), (0.1, 0.001)), [(0.1, 1000, 50)])
