"""drey on XLA's CPU plugin against vectorised NumPyro, with 32 chains in f64."""

import json
import os
import sys
from functools import partial
from importlib.metadata import version
from pathlib import Path
from random import Random

import numpy as np
from bench.peers import recipe
from bench.runner import diagnostics, executable, process, xla_tables
from bench.runner.cases import Model
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.runner.tool import Job, Sample, Tool
from bench.scaling import hierarchical
from bench.structured.posteriors import BENCH, CACHE, DATA, installed, write_stan_data

CHAINS = 32
# The measured sites: all parameters but the smooths' coefficients, whose signs depend on the basis.
SITES = {
    "slopes": "Intercept_base x w sd_subject sd_item cor_subject_factor cor_item_factor r_subject r_item",
    "smooths": "Intercept_base line_a line_b line_c line_d sd_s(a) sd_s(b) sd_s(c) sd_s(d) sd_site r_site",
    "crossed": "Intercept_base x sd_user sd_item r_user r_item",
    "occupancy": "mu s L z",
    "learning": "mu s za zb zt",
    "pk": "mu s L z sigma",
    "bym2": "alpha beta sigma rho phi u",
    "volatility": "mu phi sigma u",
}
TIMED_TRANSITIONS = {"eight-schools": 2000, "radon": 50, "logistic-regression": 50}  # a second or two of NumPyro
THIN = 50  # so that drey's time is not that of storing and summarising draws


def plugin() -> Path:
    default = CACHE / "drey" / "xla" / "cpu" / "xla_plugins" / "xla_cpu_pjrt" / "xla_cpu_pjrt.so"
    return installed(Path(os.environ.get("DREY_XLA_PLUGIN") or default))


def on_one_core(job: Job, *command: object) -> process.Usage:
    """XLA's idle threads would spin on other cores. Each job starts with an empty cache of compiled programs."""
    variables = [f"DREY_XLA_PLUGIN={plugin()}", f"XDG_CACHE_HOME={job.scratch}", "TF_CPP_MIN_LOG_LEVEL=3"]
    return process.run(["taskset", "-c", max(os.sched_getaffinity(0)), "env", *variables, *command], job.limit)


def numpyro(job: Job) -> Sample:
    options = job.settings | {"chains": CHAINS, "seed": job.seed}
    if job.settings["backend"] == "plugin":
        options["plugin"] = str(plugin())
    file, data = job.scratch / "draws.npz", job.case.drey_arguments()[-1]
    script = [sys.executable, "-W", "ignore", "-m", "bench.runner.numpyro_run"]
    facts = json.loads(on_one_core(job, *script, job.case.name, data, json.dumps(options), file).output)
    with np.load(file) as sites:
        return Sample(facts, diagnostics.select(job.case.measured(sites)) if job.case.name in SITES else None)


def run(drey: Path, job: Job) -> process.Usage:
    flags = ["--engine=xla:cpu", f"--chains={CHAINS}", "--json", "--quiet", "--out", job.scratch / "run"]
    return on_one_core(job, drey, "run", *executable.model_arguments(job), *flags)


def whole_run(drey: Path, job: Job) -> Sample:
    usage = run(drey, job)
    summary = json.loads(usage.output)
    facts = {"seconds": usage.seconds, "kernel": summary["kernel"], "divergences": summary["divergences"]}
    facts["warnings"] = len(summary["warnings"])
    wanted = "--save=" + ",".join(SITES[job.case.name].split())  # auxiliary sites are exported only by name
    with np.load(executable.export(drey, job.scratch / "run", wanted)) as sites:
        return Sample(facts, diagnostics.select(job.case.measured(sites)))


def steps(drey: Path, job: Job) -> Sample:
    """Times a process that extends a warm run, and so finds its programs in the cache."""
    before = json.loads(run(drey, job).output)["leapfrogs"]
    draws = 8 * TIMED_TRANSITIONS[job.case.name] // THIN  # longer than NumPyro's, because the start is included
    usage = on_one_core(job, drey, "extend", job.scratch / "run", f"--draws={draws}", "--json", "--quiet")
    return Sample({"sampling_seconds": usage.seconds, "steps": json.loads(usage.output)["leapfrogs"] - before}, None)


def tools(drey: Path) -> dict[str, Tool]:
    digest = partial(executable.digest, drey)
    return {
        "xla": Tool(digest, partial(whole_run, drey)),
        "xla-step": Tool(digest, partial(steps, drey)),
        "NumPyro": Tool(lambda: f"{version('numpyro')} with JAX {version('jax')}", numpyro),
    }


def simple(name: str) -> list[str]:
    if name == "logistic-regression":
        x, y, _ = recipe.logistic_regression(2000, 20)
        data = write_stan_data("logistic-2000", {"N": 2000, "K": 20, "X": x, "y": y})
        return [str(BENCH / "peers" / "stan" / f"{name}.stan"), "--data", str(data)]
    return [name, "--data", str(next((BENCH.parent / "examples" / name).glob("*.json")))]


def simulated(name: str) -> list[str]:
    (DATA / name).mkdir(parents=True, exist_ok=True)
    return hierarchical.MODELS[name](Random(hierarchical.SEED), DATA / name)


def measure_step(session: Session) -> None:
    """drey does NumPyro's work: a diagonal mass matrix, and all rows instead of sufficient statistics."""
    like_numpyro = {"kernel": "nuts", "metric": "diag", "target-accept": 0.8, "no-reduce": True, "batch": CHAINS}
    session.run("xla-step", like_numpyro | {"warmup": 100, "draws": 1, "thin": THIN})
    lengths = {"warmup": 50, "warmup_depth": 4, "draws": TIMED_TRANSITIONS[session.case.name]}
    for backend in ("plugin", "jaxlib")[: session.peer_settings]:
        session.run("NumPyro", {"backend": backend, **lengths})


def measure_default(session: Session) -> None:
    session.run("xla", {})
    session.run("NumPyro", {"backend": "jaxlib", "warmup": 1000, "draws": 1000})


STEP = Suite(lambda: [Model(n, partial(simple, n)) for n in TIMED_TRANSITIONS], measure_step, xla_tables.step, 600)
DEFAULT = Suite(
    lambda: [Model(name, partial(simulated, name), tuple(sites.split())) for name, sites in SITES.items()],
    measure_default,
    xla_tables.default,
    limit=3600,
)
