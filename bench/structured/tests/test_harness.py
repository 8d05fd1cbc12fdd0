"""Checks the benchmark's own measurements. `make bench-structured` runs these first."""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import numpy as np
from bench.structured import diagnostics, process, results, simulate, tables, tools
from bench.structured.case_studies import CASE_STUDIES
from bench.structured.posteriors import BENCH
from bench.structured.results import Case, Result


class Diagnostics(unittest.TestCase):
    def test_antithetic_draws_do_not_flatter(self):
        # With phi = -0.9 the mean has an ESS of 19 per draw, and the square one of (1 - phi²) / (1 + phi²) = 0.105.
        draws = simulate.autoregression(np.random.RandomState(1), (20_000, 2, 1), -0.9, 1).swapaxes(0, 1)
        self.assertAlmostEqual(diagnostics.diagnose(draws).ess / 40_000, 0.105, delta=0.03)

    def test_stuck_chain_has_no_ess(self):
        with self.assertRaises(diagnostics.Stuck):
            diagnostics.diagnose(np.ones((2, 100, 1)))

    def test_selection_has_all_global_and_200_local_parameters(self):
        sites = [np.full((1, 2, *shape), i) for i, shape in enumerate([(3000,), (), (50,), (200,), (40, 15)])]
        self.assertEqual(np.bincount(diagnostics.select(sites)[0, 0]).tolist(), [67, 1, 50, 67, 66])

    def test_case_studies_measure_all_but_constants(self):
        x = np.random.RandomState(1).normal(size=(2, 10))
        sites = {"L": np.stack([1 + 1e-16 * x, x], axis=2), "fixed": np.ones((2, 10)), "empty": np.ones((2, 10, 0))}
        self.assertEqual([site.tolist() for site in CASE_STUDIES["pk"].measured(sites)], [x[:, :, None].tolist()])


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
            sites = tools.read_stan_csv([file])
        self.assertEqual(sites["a"].tolist(), [[0, 1]])
        self.assertEqual(sites["m"][0, 0].tolist(), [[11, 12], [21, 22]])


class Tables(unittest.TestCase):
    def test_speed_ups_use_only_finished_runs(self):
        def run(ess, r_hat=1.0):
            return Result(length="2 × (100 + 500)", seconds=2, ess=ess, r_hat=r_hat)

        printed = tables.all_tables(
            {
                Case("bym2", "drey"): run(400),
                Case("bym2", tools.BASELINE): run(10, r_hat=1.2),
                Case("bym2", "cmdstan", "centred"): run(8),
                Case("bym2", "nutpie", "centred"): Result(problem="over 60 s"),
                Case("mrp", "drey"): run(100),
                Case("mrp", tools.BASELINE): run(10),
            }
        )
        self.assertIn("| bym2 | 200 | 5† | 40× | 4 centred only | over 60 s | ≤ 50× |", printed)
        self.assertIn("| mrp | 50 | 5 | 10× | not measured | not measured |  |", printed)
        self.assertIn("geometric mean | ≥ 15× | 20× (2 of 13 posteriors) |", printed)

    def test_different_posteriors_are_reported(self):
        def runs(mean):
            cases = {Case("bym2", "drey"): 0, Case("bym2", tools.BASELINE): mean}
            return {case: Result(r_hat=1, means=[x], errors=[0.1]) for case, x in cases.items()}

        self.assertEqual([len(results.disagreements(runs(mean))) for mean in (0.5, 1)], [0, 1])

    def test_holdout_table_shows_an_interval_that_is_too_narrow(self):
        def run(seed, sd):
            draws = np.random.RandomState(seed).normal(0, sd, (2, 2000))
            return Result(seconds=1, ess=100 * seed, kernel="split", marginals=diagnostics.marginals([draws]))

        self.assertLess(tables.largest_difference(run(1, 1), run(2, 1)), 3)
        self.assertGreater(tables.largest_difference(run(1, 1), run(2, 0.85)), 6)
        printed = tables.holdout_table({Case("nested", "drey"): run(2, 1), Case("nested", tools.BASELINE): run(1, 1)})
        self.assertIn("| nested | split | 200 | 100 | 2× |", printed)

    def test_case_studies_are_averaged_by_group(self):
        speeds = {"gamm": 2, "phylo": 8, "gamm-x10": 3, "pk": 1}
        runs = {Case(name, "drey"): Result(seconds=1, ess=ess) for name, ess in speeds.items()}
        runs |= {Case(name, tools.PREVIOUS): Result(seconds=1, ess=1) for name in speeds}
        printed = tables.all_tables(runs | {Case("pk", tools.PREVIOUS): Result("over 60 s")})
        self.assertIn("| unmapped: geometric mean of 2 of 18 |  |  |  | 4× |", printed)
        self.assertIn("| unmapped-x10: geometric mean of 1 of 18 |  |  |  | 3× |", printed)
        self.assertIn("| pk |  | 1 | over 60 s |  |", printed)

    def test_manual_has_the_same_columns(self):
        manual = (BENCH.parent / "docs" / "benchmarks.md").read_text()
        headers = re.findall(r"<!-- table: .*\n\n.*\n", tables.all_tables({Case("nested", "drey"): Result("failed")}))
        self.assertEqual([header in manual for header in headers], [True] * 4)
