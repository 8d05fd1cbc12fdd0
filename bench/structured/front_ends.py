"""InstEval's crossed model as users of brms, PyMC and NumPyro write it: non-centred, with the formula's priors.

Run as a program, it exports the model of the library that its first argument names to the file that its second names.
"""

import os
import subprocess
import sys

import numpy as np
from bench.structured.posteriors import BENCH, DATA, HERE, INSTEVAL, Sites, write_stan_data
from bench.structured.simulate import Array

FRONT_ENDS = ("brms", "pymc", "numpyro")


def measured(front_end: str, sites: Sites) -> list[Array]:
    """Returns the measured sites in the order of the formula's."""
    if front_end == "brms":
        return [sites[name] for name in ("b", "b_Intercept", "sigma", "sd_1", "sd_2", "r_1_1", "r_2_1")]
    if front_end == "numpyro":
        return [sites[name] for name in ("b", "Intercept", "sigma", "sd_s", "sd_d", "s", "d")]
    return INSTEVAL.measured(sites)


def drey_arguments(front_end: str) -> list[str]:
    if front_end == "brms":
        d = INSTEVAL.stan_data(centred=False)
        ones = np.ones(d["N"])
        data = {"N": d["N"], "Y": d["y"], "K": 2, "Kc": 1, "X": np.column_stack([ones, d["X"]]), "prior_only": 0}
        for i, level in enumerate(d["level"], start=1):
            data |= {f"N_{i}": level.max(), f"M_{i}": 1, f"J_{i}": level, f"Z_{i}_1": ones}
        return [str(HERE / "stan" / "brms.stan"), "--data", str(write_stan_data("insteval-brms", data))]
    path = DATA / f"insteval-{front_end}.drey"
    if not path.exists():
        environment = os.environ | {"PYTHONPATH": str(BENCH.parent / "python"), "JAX_ENABLE_X64": "1"}
        subprocess.run([sys.executable, "-m", __name__, front_end, path], check=True, env=environment, cwd=BENCH.parent)
    return [str(path)]


def export_pymc(path: str) -> None:
    from bench.structured import models_pymc

    import drey_export

    drey_export.pymc_model(models_pymc.build("glmm", INSTEVAL.stan_data(centred=False)), path)


def export_numpyro(path: str) -> None:
    import numpyro
    import numpyro.distributions as dist

    import drey_export

    d = INSTEVAL.stan_data(centred=False)

    def model(x: Array, student: Array, lecturer: Array, y: Array) -> None:
        alpha, b = numpyro.sample("alpha", dist.Normal(0, 5)), numpyro.sample("b", dist.Normal(0, 5))
        mu = numpyro.deterministic("Intercept", alpha - b * x.mean()) + b * x
        for name, size, level in zip(INSTEVAL.factors, d["levels"], (student, lecturer), strict=True):
            sd = numpyro.sample(f"sd_{name}", dist.HalfNormal(2.5))
            with numpyro.plate(f"{name}_level", int(size)):
                mu += numpyro.deterministic(name, sd * numpyro.sample(f"z_{name}", dist.Normal()))[level]
        sigma = numpyro.sample("sigma", dist.HalfNormal(2.5))
        with numpyro.plate("row", len(y)):
            numpyro.sample("y", dist.Normal(mu, sigma), obs=y)

    drey_export.numpyro_model(model, (d["X"][:, 0], *(d["level"] - 1), d["y"].astype(float)), path=path)


if __name__ == "__main__":
    {"pymc": export_pymc, "numpyro": export_numpyro}[sys.argv[1]](sys.argv[2])
