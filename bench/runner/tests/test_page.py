"""Checks the records and the tables. It needs only Python's standard library, and `make test` runs it."""

import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

from bench.runner import (
    comparisons,
    gradient_tables,
    headline,
    outcomes,
    page,
    records,
    tables,
    tall_tables,
    xla_tables,
)
from bench.runner.records import BenchError, Record


def run(case, tool, seconds, ess=1000, r_hat=1.0, seed=1, mean=0.0, **settings):
    result = {"seconds": seconds, "ess": ess, "folded_ess": ess, "r_hat": r_hat, "means": [[mean, 0.1]]}
    result["process_seconds"] = seconds + 1
    return Record("suite", case, tool, settings, seed, "here", "1", result)


def killed(case, tool, seconds, **settings):
    return replace(run(case, tool, seconds, **settings), result={"problem": "limit", "seconds": seconds})


class Page(unittest.TestCase):
    def test_pages_show_the_published_records(self):
        for path, text in page.rendered(page.selected(page.PUBLISHED)).items():
            self.assertIn("<!-- table: headline -->", text)
            self.assertEqual(path.read_text(), text, f"{path}: run the benchmarks with --publish")

    def test_published_tools_agree(self):
        for suite in page.selected(page.PUBLISHED).values():
            self.assertEqual(outcomes.disagreements(suite), [])


class Records(unittest.TestCase):
    def test_a_torn_line_is_dropped_and_a_repeated_run_replaced(self):
        first, second, again = run("a", "drey", 1), run("b", "drey", 2), run("a", "drey", 3)
        with tempfile.TemporaryDirectory() as scratch:
            path = Path(scratch, "records.jsonl")
            self.assertEqual(records.load(path), [])
            path.write_text(first.line() + second.line()[:30])
            self.assertEqual(records.load(path), [first])
            records.append(path, second)
            records.append(path, again)
            self.assertEqual(records.load(path), [second, again])
            path.write_text("{}\n")
            with self.assertRaisesRegex(BenchError, "records.jsonl:1: not a record"):
                records.load(path)

    def test_a_table_has_one_machine_and_one_version_of_a_tool(self):
        old, peer, new = run("a", "drey", 1), run("a", "stanli", 1), replace(run("b", "drey", 1), version="2")
        self.assertEqual(records.current([old, peer, new], "suite"), [peer, new])
        with self.assertRaisesRegex(BenchError, "from here and there"):
            records.current([old, replace(peer, machine="there")], "suite")
        suites = {"a": [old], "b": [replace(peer, machine="there")], "c": [new]}
        self.assertEqual(page.machines(suites), "- here: `a`, `c`.\n- there: `b`.")
        with self.assertRaisesRegex(BenchError, "different executables"):
            page.tool_versions([old, new])


class Tables(unittest.TestCase):
    RUNS = [
        run("a", "drey", 1, ess=4000),
        run("a", "stanli", 2, r_hat=1.01, metric="diag", draws=1000),
        run("a", "stanli", 5, metric="diag", draws=2000),
        run("a", "stanli", 3, metric="dense", draws=1000),
        run("b", "drey", 2, ess=500),
        run("b", "stanli", 2, ess=2000, metric="diag"),
        run("c", "drey", 1),
        run("c", "stanli", 7, ess=399, metric="diag"),
        killed("c", "stanli", 10, metric="dense"),
        killed("d", "drey", 10),
        run("d", "stanli", 4, metric="diag"),
        run("e", "drey", 1),
    ]

    def test_the_speed_up_is_the_smaller_ratio_against_the_best_converged_run(self):
        printed = tables.large(self.RUNS)
        self.assertIn("| a | 1.0 | 4,000 | stanli, dense | 3.0 | 1,000 | 3.0× | 2 |", printed)
        self.assertIn("| b | 2.0 | 500 | stanli, diag | 2.0 | 2,000 | 0.25× | 1 |", printed)
        self.assertIn("| c | 1.0 | 1,000 |  | > 7.0, unconverged |  | – | 2 |", printed)
        self.assertIn("| e | 1.0 | 1,000 |  | not measured |  | – | 0 |", printed)

    def test_unconverged_runs_are_counted_but_stay_out_of_the_median(self):
        self.assertIn("| 4 | 2 | 1 | 1 | 0 |", tables.posteriordb(self.RUNS))
        self.assertIn("| CPU time | 2 | 1.0× | 2.0× | 3.0× |", tables.posteriordb(self.RUNS))
        self.assertEqual([line[2] for line in tables.losses(self.RUNS).splitlines()[4:]], ["d", "b"])
        self.assertIn("loses on 2 posteriors", tables.losses(self.RUNS))
        self.assertEqual(headline.convergence(self.RUNS), ("converged on **3 of 4**", "stanli, which converged on 3"))
        self.assertIn("**1.6×** (0.25 to 3.0); slower on 1 of 2", headline.against_sampling(self.RUNS)[0])
        self.assertIn("**2.2×** (0.38 to 4.0)", headline.against_process(self.RUNS)[0])

    def test_the_headline_counts_slower_gradients(self):
        runs = []
        for case, ours, theirs in ("a", 1, 4), ("b", 2, 1), ("c", 1, 2):
            runs += [run(case, "drey-gradient", ours, cores=1), run(case, "CmdStan-gradient", theirs)]
        runs.append(run("b", "drey-gradient", 0.1, cores=2))
        self.assertEqual(headline.gradients(runs)[0], "faster on **2 of 3**; median speed-up **2.0×** (0.50 to 4.0)")

    def test_the_headline_refuses_an_unconverged_tall_run(self):
        with self.assertRaisesRegex(BenchError, "needs a converged run"):
            headline.tall([run("cluster-subsampled-100000000", "bucket", 500, r_hat=1.2)])

    def test_tall_runs_share_a_peer_and_show_their_median_seed(self):
        streamed = {"chains": 8, "stream-rows": "yes"}
        runs = [run("a", "extended", seconds, seed=seconds, **streamed) for seconds in (9, 4, 6)]
        runs[2].result.update(gradient_ns=9, before_seconds=2, start_gradients=500)
        runs += [run("a", "extended", 1, r_hat=1.02, chains=4), run("a", "sample", 2)]
        runs.append(replace(runs[-1], tool="pass", result={"gradient_ns": 6}))
        runs += [run("b", "extended", 30, chains=4), killed("b", "earlier-extended", 60, chains=4)]
        printed = tall_tables.table(runs)
        self.assertIn("| a, streamed | 8 | 3 | 6.0 | – | sample | 2.0 | 3.0× |", printed)
        self.assertIn("| a, streamed | 8 | 2.0 | 500 | 9.0 | 1.5× |", printed)
        self.assertIn("| a | 4 | 1 | > 1.0, unconverged | – | sample | 2.0 | – |", printed)
        self.assertIn("| b | 4 | 1 | 30 | – | earlier drey | > 60, unconverged | < 0.50× |", printed)

    def test_cases_without_a_peer_have_a_table_of_their_own(self):
        compared, alone = gradient_tables.convergence(self.RUNS).split("No peer sampled these:")
        self.assertNotIn("| e |", compared)
        self.assertEqual(alone.strip().splitlines()[2:], ["| e | 1.0 | 1,000 |"])

    def test_the_manual_counts_cases_without_a_peer(self):
        printed = gradient_tables.convergence_summary([*self.RUNS, killed("f", "drey", 9), run("g", "drey", 3)])
        self.assertNotIn("| e |", printed)
        self.assertIn("Of 3 more that no peer sampled, drey converged on 2, in 1.0 to 3.0 CPU s.", printed)

    def test_the_manual_compares_tall_runs_only_with_peers(self):
        runs = [run("a", "extended", 6, chains=8), run("a", "extended", 4, chains=4), run("a", "sample", 2)]
        runs += [run("b", "extended", 30, chains=4), run("b", "earlier-extended", 60, chains=4)]
        rows = tall_tables.against_peers(runs).splitlines()[2:]
        self.assertEqual(rows, ["| a | 4 | 1 | 4.0 | – | sample | 2.0 | 2.0× |"])

    def test_held_out_models_have_a_speed_up_only_if_both_converged(self):
        runs = [run("a", "drey", 1), run("a", "stanli", 8)]
        runs += [run("b", "drey", 2), run("b", "stanli", 10, r_hat=2)]
        self.assertIn("| > 10, unconverged |  | – |", tables.held_out(runs))
        ours, theirs = headline.held_out(runs)
        self.assertIn("**8.0×** (8.0 to 8.0); converged on 2 of 2", ours)
        self.assertIn("converged on 1", theirs)

    def test_xla_has_a_speed_up_only_if_both_converged(self):
        runs = [run("a", "xla", 2), run("a", "NumPyro", 8), run("c", "xla", 1)]
        runs += [run("b", "xla", 2), run("b", "NumPyro", 10, r_hat=1.03)]
        rows = xla_tables.against_numpyro(runs).splitlines()[2:]
        self.assertEqual([row.split(" | ")[-1] for row in rows], ["4.0× |", "– |"])

    def test_the_median_seed_counts(self):
        seeds = [run("a", "drey", 1, seed=1), run("a", "drey", 2, r_hat=2, seed=2), run("a", "drey", 5, seed=3)]
        self.assertEqual(outcomes.outcome(seeds).seconds, 5)

    def test_different_posteriors_are_reported(self):
        found = [outcomes.disagreements([run("a", "drey", 1), run("a", "stanli", 1, mean=x)]) for x in (0.8, 0.9)]
        self.assertEqual(list(map(len, found)), [0, 1])

    def test_four_chains_are_charged_only_the_draws_that_they_need(self):
        nuts = run("lsat", "drey", 1, ess=2000, kernel="nuts")
        nuts.result.update(warmup_gradients=1000, sampling_gradients=5000)
        many = run("lsat", "drey", 1, kernel="lockstep", chains=128)
        many.result.update(warmup_gradients=60, sampling_gradients=40, stopped=True)
        self.assertEqual(tables.scaling_ratios([nuts, many], 128, tuned=False), [20])
        nuts.result["map_gradients"] = 500
        self.assertEqual(tables.four_chain_gradients([nuts]), 2500)

    def test_regret_ignores_a_kernel_that_has_not_mixed(self):
        runs = [run("a", "drey", 3), run("a", "drey", 2, kernel="nuts"), run("a", "drey", 1, r_hat=1.2, kernel="laps")]
        self.assertIn("| 1.2 | nuts | 0.80 | 1.5× |", comparisons.regret(runs))

    def test_a_mean_says_how_many_cases_it_lacks(self):
        runs = [run("a", "drey", 1), run("a", "earlier", 4), run("b", "drey", 1), killed("b", "earlier", 60)]
        self.assertIn("| 1,000 | killed at 60 s | – |", comparisons.progress(runs))
        self.assertIn("4.0× (1 of 2)", comparisons.progress(runs))
