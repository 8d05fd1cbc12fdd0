"""All methods of cmdstanpy, on a posterior that is known: Beta(3, 9). The directory of the command line has the folders here and there, the second with a cluster."""

import logging
import sys
from pathlib import Path

import cmdstanpy
import numpy as np

PROGRAM = """
data { int N; array[N] int y; }
parameters { real<lower=0, upper=1> p; }
model { y ~ bernoulli(p); }
generated quantities { array[2, 3] int tosses = rep_array(bernoulli_rng(p), 2, 3); }
"""
GROUPS = """
data { int N; int G; array[N] int g; array[N] int y; }
parameters { real a; real<lower=0> s; vector[G] z; }
model { a ~ normal(0, 5); s ~ normal(0, 2); z ~ std_normal(); y ~ poisson_log(a + s * z[g]); }
"""
DATA = {"N": 10, "y": [0, 1, 0, 0, 0, 0, 0, 0, 0, 1]}
work = Path(sys.argv[1])
cmdstanpy.utils.get_logger().setLevel(logging.WARNING)


def model(folder: str, name: str, text: str = PROGRAM, threads: bool = False) -> cmdstanpy.CmdStanModel:
    cmdstanpy.set_cmdstan_path(str(work / folder))
    (work / f"{name}.stan").write_text(text)
    return cmdstanpy.CmdStanModel(stan_file=work / f"{name}.stan", cpp_options={"STAN_THREADS": True} if threads else None)


def near(what: str, got: float, want: float, within: float) -> None:
    if not abs(got - want) < within:
        sys.exit(f"{what}: {got}, want {want}")


coin = model("here", "coin")
fit = coin.sample(DATA, seed=1, show_progress=False)
near("sample", fit.summary().loc["p", "Mean"], 0.25, 0.015)
assert "no problems" in (fit.diagnose() or "")
for other in model("here", "a coin in threads", threads=True), model("there", "cluster"):
    assert np.array_equal(other.sample(DATA, seed=1, show_progress=False).draws(), fit.draws()), other.name
again = coin.sample(DATA, seed=2, inv_metric=list(fit.inv_metric), step_size=list(fit.step_size), adapt_engaged=False, iter_warmup=0, inits=fit.create_inits(), show_progress=False)
near("without adaptation", again.p.mean(), 0.25, 0.015)
near("dense", coin.sample(DATA, seed=1, metric="dense_e", save_warmup=True, thin=3, show_progress=False).p.mean(), 0.25, 0.02)
near("generate_quantities", coin.generate_quantities(DATA, fit).tosses.mean(), 0.25, 0.04)
near("optimize", coin.optimize(DATA, seed=1).optimized_params_dict["p"], 0.2, 1e-5)
near("laplace", coin.laplace_sample(DATA, seed=1).p.mean(), 0.25, 0.04)
near("pathfinder", coin.pathfinder(DATA, seed=1).p.mean(), 0.25, 0.03)
near("variational", coin.variational(DATA, seed=1).stan_variable("p", mean=False).mean(), 0.25, 0.03)
near("log_prob", coin.log_prob({"p": 0.3}, DATA)["lp__"][0], 3 * np.log(0.3) + 9 * np.log(0.7), 1e-6)
near("diagnose", coin.diagnose(data=DATA)["error"].abs().max(), 0, 1e-6)
near("no parameters", model("here", "die", "generated quantities { int x = categorical_rng(rep_vector(1. / 6, 6)); }").sample(seed=1, show_progress=False).x.mean(), 3.5, 0.15)

rng = np.random.default_rng(1)
rows = {"N": 3000, "G": 300, "g": np.arange(3000) % 300 + 1}
rows["y"] = rng.poisson(np.exp(1 + 0.7 * rng.normal(size=300)[rows["g"] - 1]))
draws = []
for folder in "here", "there":
    fit = model(folder, f"groups_{folder}", GROUPS).sample(rows, seed=1, chains=2, adapt_delta=0.95, inits=0, thin=3, save_warmup=True, show_progress=False)
    assert "\nplan: split" in Path(fit.runset.stdout_files[0]).read_text(), folder
    assert fit.draws(inc_warmup=True).shape[:2] == (668, 2) and fit.inv_metric.shape == (2, 302) and (fit.step_size > 0).all()
    assert not fit.divergences.any() and not fit.max_treedepths.any() and "E-BFMI satisfactory" in (fit.diagnose() or "")
    near("with a transport map", fit.s.mean(), 0.7, 0.1)
    draws.append(fit.draws())
assert np.array_equal(*draws)
print("cmdstanpy: all methods are right, and a cluster has the same draws")
