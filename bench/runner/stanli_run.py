"""Samples with stanli, saves the draws, and prints the CPU seconds of the sampling call.

Its arguments are the program, the data, stanli's options as JSON, the limit in CPU seconds, and the file for the draws.
"""

import json
import signal
import sys
import time

import numpy as np
import stanli


def main(program: str, data: str, options: str, limit: str, path: str) -> None:
    model = stanli.Model(stan_file=program, data=data, fast_math=True)
    signal.setitimer(signal.ITIMER_PROF, float(limit))
    start = time.process_time()
    fit = model.sample(**json.loads(options), parallel_chains=1, refresh=0)
    seconds = time.process_time() - start
    signal.setitimer(signal.ITIMER_PROF, 0)
    np.savez(path, **{name: fit.draws(name) for name in fit.variables})
    print(json.dumps({"seconds": seconds, "divergences": int(fit.divergences.sum())}))


if __name__ == "__main__":
    main(*sys.argv[1:])
