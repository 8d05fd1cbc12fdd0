"""fit.py CASE SAMPLER DIRECTORY fits one case with one sampler, and writes DIRECTORY/CASE.SAMPLER.json.

compare.py reads its posterior, and bench/runner its CPU time. Each fit has a process of its own, so that the time
includes all compilation and the sampler's imports. After a fit with drey, the rest of the case runs too.
"""

import contextlib
import functools
import json
import os
import sys
import tempfile
from pathlib import Path

import cases
import numpy as np

import drey

SETTINGS = {"chains": 2, "tune": 500, "draws": 1000, "random_seed": 1, "progressbar": False}


def cpu_seconds():
    """User and system time of this process, and of the child processes that have ended."""
    return sum(os.times()[:4])


@contextlib.contextmanager
def timing_pymc(record):
    """Records the CPU time of pymc.sample, as opposed to what a library does before and after it."""
    pm = sys.modules.get("pymc")
    if pm is None:
        yield
        return
    sample = pm.sample

    @functools.wraps(sample)
    def timed(*args, **keywords):
        began = cpu_seconds()
        result = sample(*args, **keywords)
        record.update(sample_seconds=cpu_seconds() - began, library=result["posterior"].attrs["inference_library"])
        return result

    pm.sample = timed
    try:
        yield
    finally:
        pm.sample = sample


def statistics(posterior):
    """The mean and standard deviation of each element, with their Monte Carlo errors, and its bulk ESS."""
    import arviz as az

    posterior = posterior.transpose("chain", "draw", ...)
    mean, sd = posterior.mean(("chain", "draw")), posterior.std(("chain", "draw"))
    columns = {
        "mean": mean,
        "sd": sd,
        "mcse_mean": az.mcse(posterior, method="mean"),
        # The delta method, as in later versions of ArviZ. 0.19 assumes normal draws, which is too small for a scale.
        "mcse_sd": az.mcse((posterior - mean) ** 2, method="mean") / (2 * sd),
        "ess": az.ess(posterior, method="bulk"),
    }
    return {
        f"{name}{list(index) or ''}": {
            key: float(column[name].transpose(*sorted(x.dims[2:])).values[index]) for key, column in columns.items()
        }
        for name, x in posterior.data_vars.items()
        for index in np.ndindex(*(x.sizes[dim] for dim in sorted(x.dims[2:])))
    }


def main(case, sampler, directory):
    path, record = Path(directory) / f"{case}.{sampler}.json", {}
    with tempfile.TemporaryDirectory() as scratch:
        steps = getattr(cases, case)(Path(scratch))
        fit = next(steps)
        redirected = sampler == "drey" and case != "meridian"
        began = cpu_seconds()
        with drey.pymc.as_default() if redirected else contextlib.nullcontext(), timing_pymc(record):
            posterior = fit(**SETTINGS, **({} if sampler == "drey" else {"nuts_sampler": sampler}))
        record["fit_seconds"] = cpu_seconds() - began
        assert record.get("library", sampler) == sampler, record
        record["parameters"] = statistics(posterior)
        path.write_text(json.dumps(record))
        if sampler == "drey":
            next(steps, None)
            path.write_text(json.dumps(record | {"workflow": True}))


if __name__ == "__main__":
    main(*sys.argv[1:])
