"""Checks the tables of the critical path. It needs only Python's standard library, and `make test` runs it."""

import unittest

from bench.runner import records
from bench.scaling import critical_path
from bench.scaling.critical_path import SECONDS, ratio


def run(seconds, warnings=()):
    return {"Path": [0, seconds, 0], "Stages": {"storage": [0, 1, 0]}, "Warnings": warnings}


class CriticalPath(unittest.TestCase):
    def test_page_shows_the_published_records(self):
        text = critical_path.PAGE.read_text()
        self.assertRegex(text, critical_path.MARKED)
        self.assertEqual(text, critical_path.page(records.load(critical_path.PUBLISHED)))

    def test_baseline_is_the_best_that_converged(self):
        setups = {"cluster": [run(2), run(3), run(9)], "auto": [run(2)], "default": [run(6)]}
        self.assertEqual(ratio(setups, SECONDS), 1.5)
        self.assertEqual(ratio(setups, SECONDS, ("storage",)), 2)
        for unconverged in run(2, warnings=["ess"]), run(2, warnings=["r_hat"]):
            self.assertEqual(ratio(setups | {"auto": [unconverged]}, SECONDS), 0.5)
