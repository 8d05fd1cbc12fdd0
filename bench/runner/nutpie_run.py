"""Samples a large posterior with nutpie, saves the monitored draws, and prints the CPU seconds of the sampling call.

Its arguments are the posterior, its parameterisation, nutpie's options as JSON, the limit in CPU seconds, and the file
for the draws.
"""

import json
import signal
import sys
import time

import numpy as np
import nutpie
from bench.runner import diagnostics
from bench.structured import models_pymc
from bench.structured.posteriors import POSTERIORS


def main(name: str, form: str, options: str, limit: str, path: str) -> None:
    posterior = POSTERIORS[name]
    model = models_pymc.build(posterior.program, posterior.stan_data(centred=form == "centred"))
    compiled = nutpie.compile_pymc_model(model)
    signal.setitimer(signal.ITIMER_PROF, float(limit))
    start = time.process_time()
    trace = nutpie.sample(compiled, **json.loads(options), cores=1, progress_bar=False, save_warmup=False)
    seconds = time.process_time() - start
    signal.setitimer(signal.ITIMER_PROF, 0)
    sites = {name: site.to_numpy() for name, site in trace.posterior.items()}
    np.save(path, diagnostics.select(posterior.measured(sites)))
    print(json.dumps({"seconds": seconds, "divergences": int(trace.sample_stats["diverging"].sum())}))


if __name__ == "__main__":
    main(*sys.argv[1:])
