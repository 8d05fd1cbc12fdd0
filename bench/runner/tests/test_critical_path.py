"""Checks the tables of the critical path. It needs only Python's standard library, and `make test` runs it."""

import unittest

from bench.runner import records
from bench.scaling import critical_path
from bench.scaling.critical_path import SECONDS, ratio


def run(seconds, warnings=()):
    return {"Path": [0, seconds, 0], "Stages": {"storage": [0, 1, 0]}, "Warnings": warnings}


class CriticalPath(unittest.TestCase):
    def test_pages_show_the_published_records(self):
        for path, text in critical_path.pages(records.load(critical_path.PUBLISHED)).items():
            self.assertRegex(text, critical_path.MARKED)
            self.assertEqual(path.read_text(), text, f"{path}: run make bench-scaling FLAGS=--publish")

    def test_an_unconverged_setup_is_marked(self):
        chosen = {"Chains": 8, "Kernel": "split", "Path": [0, 2, 2]}
        setups = {setup: [run(2) | chosen] for setup in critical_path.SETUPS}
        setups["wide"].append(run(2, warnings=["ess"]) | chosen)
        self.assertEqual(critical_path.comparison("a", setups)[2:6], ["2.0", "2.0 †", "2.0", "2.0"])

    def test_baseline_is_the_best_that_converged(self):
        setups = {"cluster": [run(2), run(3), run(9)], "auto": [run(2)], "default": [run(6)]}
        self.assertEqual(ratio(setups, SECONDS), 1.5)
        self.assertEqual(ratio(setups, SECONDS, ("storage",)), 2)
        for unconverged in run(2, warnings=["ess"]), run(2, warnings=["r_hat"]):
            self.assertEqual(ratio(setups | {"auto": [unconverged]}, SECONDS), 0.5)
