"""Tests the comparisons of the part `right` on constructed draws."""

import unittest
from types import SimpleNamespace

import numpy as np
from bench.gpu import agreement, replay
from bench.gpu.children import Failure
from scipy import signal

CHAINS, DRAWS, PARAMETERS = 8, 500, 10
RHO = 0.6
MEAN, SD = 550, 20
MEAN_ERROR = SD * np.sqrt((1 + RHO) / (1 - RHO) / (CHAINS * DRAWS))
SD_ERROR = SD * np.sqrt((1 + RHO**2) / (1 - RHO**2) / (2 * CHAINS * DRAWS))
PLANTED = 10 * np.sqrt(2)  # ten standard errors of a difference: five beyond the threshold


def autoregression(rng):
    """Returns stationary AR(1) chains [chain, draw, parameter]."""
    noise = rng.normal(0, np.sqrt(1 - RHO**2), (CHAINS, 50 + DRAWS, PARAMETERS))
    return MEAN + SD * signal.lfilter([1], [1, -RHO], noise, axis=1)[:, 50:]


class AgreementTest(unittest.TestCase):
    def setUp(self):
        self.rng = np.random.default_rng(1)
        self.draws = autoregression(self.rng)
        self.reference = autoregression(self.rng)

    def test_errors_are_those_of_an_autoregression(self):
        errors = agreement.moments(self.draws).errors.mean(axis=1)
        np.testing.assert_allclose(errors, [MEAN_ERROR, SD_ERROR], rtol=0.1)

    def test_equal_posteriors_agree(self):
        for _ in range(20):
            agreement.check(autoregression(self.rng), self.reference, {})

    def test_planted_shift(self):
        self.draws[:, :, 3] += PLANTED * MEAN_ERROR
        with self.assertRaisesRegex(Failure, "mean of parameter 3"):
            agreement.check(self.draws, self.reference, {})

    def test_planted_scale(self):
        self.draws[:, :, 7] = MEAN + (self.draws[:, :, 7] - MEAN) * (1 - PLANTED * SD_ERROR / SD)
        with self.assertRaisesRegex(Failure, "SD of parameter 7"):
            agreement.check(self.draws, self.reference, {})

    def test_unmixed_chains_agree_with_nothing(self):
        for name, values in {"stuck": self.rng.normal(MEAN, SD, (CHAINS, 1)), "constant": MEAN, "NaN": np.nan}.items():
            self.draws[:, :, 0] = values
            with self.subTest(name), self.assertRaisesRegex(Failure, "not mixed"):
                agreement.check(self.draws, self.reference, {})

    def test_one_bit_differs(self):
        task = SimpleNamespace(facts={})
        reference = {"lp": self.reference[:, :, 0]}
        shorter = {"lp": reference["lp"][:, :100].copy()}
        replay.check_replay(task, shorter, reference, killed_at=99)
        with self.assertRaisesRegex(Failure, "the kill came after"):
            replay.check_replay(task, shorter, reference, killed_at=100)
        shorter["lp"][-1, -1] = np.nextafter(shorter["lp"][-1, -1], 0)
        with self.assertRaisesRegex(Failure, "bits differ in lp"):
            replay.check_same_bits(task, shorter, reference)
