"""ESS and R-hat of Vehtari et al. (2021), for all parameters at once.

ArviZ, which the tests compare them with, would take longer than most of the runs. Draws are [parameter, chain, draw].
"""

import numpy as np
from bench.structured.simulate import Array
from scipy import fft, special, stats


def split(x: Array) -> Array:
    half = x.shape[2] // 2
    return np.concatenate([x[:, :, :half], x[:, :, -half:]], axis=1)


def rank_normalised(x: Array) -> Array:
    ranks = stats.rankdata(x.reshape(len(x), -1), axis=1)
    return special.ndtri((ranks - 3 / 8) / (ranks.shape[1] + 1 / 4)).reshape(x.shape)


def folded(x: Array) -> Array:
    return np.abs(x - np.median(x, axis=(1, 2), keepdims=True))


def variances(x: Array) -> tuple[Array, Array]:
    """Returns the variance within chains, and the estimate of the posterior's."""
    within = x.var(axis=2, ddof=1).mean(axis=1)
    return within, within * (1 - 1 / x.shape[2]) + x.mean(axis=2).var(axis=1, ddof=1)


def r_hat(x: Array) -> Array:
    within, total = variances(x)
    return np.sqrt(total / within)


def ess(x: Array) -> Array:
    """Sums autocorrelations by Geyer's (1992) initial monotone sequence. A constant counts as independent draws."""
    _, chains, draws = x.shape
    length = fft.next_fast_len(2 * draws, real=True)
    power = np.abs(fft.rfft(x - x.mean(axis=2, keepdims=True), length)) ** 2
    autocovariance = fft.irfft(power.mean(axis=1), length)[:, : (draws - 2) // 2 * 2] / draws
    within, total = variances(x)
    rho = 1 - (within[:, None] - autocovariance) / total[:, None]
    rho[:, 0] = 1
    pairs = rho[:, ::2] + rho[:, 1::2]
    kept = np.logical_and.accumulate(pairs > 0, axis=1)
    kept[:, -1] = False
    following = np.maximum(rho[np.arange(len(x)), 2 * kept.sum(axis=1)], 0)
    tau = 2 * np.sum(np.minimum.accumulate(pairs, axis=1), axis=1, where=kept) - 1 + following
    return chains * draws / np.where(total > 0, np.maximum(tau, 1 / np.log10(chains * draws)), 1)


def tail_ess(x: Array) -> Array:
    quantiles = np.quantile(x, (0.05, 0.95), axis=(1, 2), keepdims=True)
    return np.minimum(*(ess(split((x <= quantile).astype(float))) for quantile in quantiles))
