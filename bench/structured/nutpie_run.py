"""Samples one posterior with nutpie, saves the measured parameters, and prints the CPU seconds that don't count.

Its arguments are the posterior, its parameterisation, the settings as JSON, and the file for the draws.
"""

import json
import os
import sys

import numpy as np
import nutpie
from bench.structured import diagnostics, models_pymc
from bench.structured.posteriors import POSTERIORS


def cpu_seconds() -> float:
    return sum(os.times()[:4])  # with the C compiler, which PyTensor may start


def main(name: str, parameterisation: str, settings_json: str, path: str) -> None:
    posterior, settings = POSTERIORS[name], json.loads(settings_json)
    before_compiling = cpu_seconds()
    model = models_pymc.build(posterior.program, posterior.stan_data(centred=parameterisation == "centred"))
    compiled = nutpie.compile_pymc_model(model)
    compiling = cpu_seconds() - before_compiling
    trace = nutpie.sample(compiled, **settings, cores=1, progress_bar=False, save_warmup=False)
    after_sampling = cpu_seconds()
    draws = diagnostics.select(posterior.measured({name: site.to_numpy() for name, site in trace.posterior.items()}))
    np.savez(path, draws=draws, divergences=trace.sample_stats["diverging"].sum())
    print(compiling + cpu_seconds() - after_sampling)


if __name__ == "__main__":
    main(*sys.argv[1:])
