"""How long it takes from a call in Python to its draws, tracing and compilation included: drey.sample beside numpyro.infer.MCMC and nutpie.

Eight schools, 4 chains of 1,000 + 2,000 draws, a process a run, so that no one finds anything compiled. DREY_BINARY names the program.
"""

import argparse
import functools
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

from manual import figure, print_table

HERE = Path(__file__).resolve().parent
CHAINS, WARMUP, DRAWS = 4, 1000, 2000


def numpyro_by_drey(data):
    import models_numpyro
    import numpyro  # noqa: F401: as the user of a NumPyro model has done

    import drey

    model = models_numpyro.build("eight-schools", data)
    return lambda: drey.sample(model, chains=CHAINS, warmup=WARMUP, draws=DRAWS, seed=1, progress=False)["mu"]


def numpyro(data, method):
    import jax
    import models_numpyro
    import numpy as np
    from numpyro.infer import MCMC, NUTS

    model = models_numpyro.build("eight-schools", data)

    def run():
        mcmc = MCMC(NUTS(model), num_warmup=WARMUP, num_samples=DRAWS, num_chains=CHAINS, chain_method=method, progress_bar=False)
        mcmc.run(jax.random.key(1))
        return np.asarray(mcmc.get_samples(group_by_chain=True)["mu"])

    return run


def pymc_by_drey(data):
    import models_pymc

    import drey

    model = models_pymc.build("eight-schools", data)
    return lambda: drey.sample(model, chains=CHAINS, warmup=WARMUP, draws=DRAWS, seed=1, progress=False)["mu"]


def nutpie(data):
    import models_pymc
    import nutpie

    model = models_pymc.build("eight-schools", data)

    def run():
        compiled = nutpie.compile_pymc_model(model)
        return nutpie.sample(compiled, chains=CHAINS, tune=WARMUP, draws=DRAWS, seed=1, progress_bar=False).posterior["mu"].to_numpy()

    return run


METHODS = ("vectorized", "parallel", "sequential")  # of NumPyro's chains; the fastest counts
CONTESTANTS = {f.__name__: f for f in (numpyro_by_drey, pymc_by_drey, nutpie)}
CONTESTANTS |= {f"numpyro_{method}": functools.partial(numpyro, method=method) for method in METHODS}


def measure(name):
    """Prints the seconds of one run of a contestant in this process."""
    import datasets
    import jax

    jax.config.update("jax_enable_x64", True)
    if name == "numpyro_parallel":
        jax.config.update("jax_num_cpu_devices", CHAINS)
    run = CONTESTANTS[name](datasets.load("eight-schools"))
    began = time.perf_counter()
    draws = run()
    print(time.perf_counter() - began)
    assert draws.shape == (CHAINS, DRAWS) and abs(draws.mean() - 4.4) < 0.5


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--measure", choices=CONTESTANTS, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.measure:
        measure(options.measure)
        return
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join([str(HERE), str(HERE.parents[1] / "python")])}
    seconds = {name: [] for name in CONTESTANTS}
    for _ in range(options.rounds):
        for name, all_rounds in seconds.items():
            command = [sys.executable, "-W", "ignore", __file__, "--measure", name]
            all_rounds.append(float(subprocess.run(command, env=environment, stdout=subprocess.PIPE, check=True).stdout.split()[-1]))
    print("| | seconds |\n|---|---|")
    for name, all_rounds in seconds.items():
        print(f"| {name} | {statistics.median(all_rounds):.3g} [{min(all_rounds):.3g}, {max(all_rounds):.3g}] |")
    median = {name: statistics.median(all_rounds) for name, all_rounds in seconds.items()}
    method = min(METHODS, key=lambda method: median[f"numpyro_{method}"])
    rows = [
        ("NumPyro", figure(median["numpyro_by_drey"]), f"NumPyro, {method}", figure(median[f"numpyro_{method}"])),
        ("PyMC", figure(median["pymc_by_drey"]), "nutpie", figure(median["nutpie"])),
    ]
    print_table("from-python", ("model written in", "drey.sample, s", "peer", "peer, s"), rows)


if __name__ == "__main__":
    main()
