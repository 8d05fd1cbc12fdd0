"""Compares the default's CPU time to an ESS of 400 with that of the best kernel chosen by hand."""

import argparse
import hashlib
import json
import math
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterator
from functools import cache, partial
from pathlib import Path
from statistics import geometric_mean
from typing import Any, NamedTuple

import cmdstan_bench
import numpy as np
import recipe
import stan_programs
from bench.structured import process
from bench.structured.posteriors import BENCH, SUITE, grouped, write_whole
from bench.structured.results import MAX_R_HAT
from bench.structured.tables import TARGET_ESS, figure, marked

OUT = BENCH / "out" / "regret"
DATABASE = BENCH / "out" / "posteriordb" / "posterior_database"
LIMIT = 60  # CPU seconds of any run
EXACT = ("nuts", "split", "surrogate", "chees", "mams", "laps")
BUILT_IN = """eight-schools-centred baseball berkeley linear-regression rating-curve proportions fishing horseshoe
    motorcycle toy-mixture capture-recapture random-walk ar2 var2""".split()
POSTERIORDB = """pilots-pilots arK-arK earnings-logearn_interaction mesquite-logmesquite nes2000-nes dogs-dogs
    gp_pois_regr-gp_pois_regr hmm_example-hmm_example seeds_data-seeds_model rats_data-rats_model
    radon_mn-radon_variable_intercept_slope_centered wells_data-wells_interaction_model""".split()
SLOW_PROGRAMS = ("dosing", "gp", "learning", "logistic-groups", "logistic-regression")
ROWS = [(rows, columns) for rows in (10_000, 30_000, 100_000) for columns in (3, 10, 50)] + [(1_000_000, 3)]


class Posterior(NamedTuple):
    name: str
    arguments: Callable[[], list[str]]  # writes the data
    kernels: tuple[str, ...] = ("nuts", "split", "chees", "mams", "laps")  # the likely winner first
    chains: int = 4
    draws: int = 1000


def stan(name: str) -> list[str]:
    data = write_whole(OUT / f"{name}.json", json.dumps(cmdstan_bench.stan_data(stan_programs.data_of(name))))
    return [str(stan_programs.PROGRAMS / f"{name}.stan"), "--data", str(data)]


def posteriordb(name: str) -> list[str]:
    data, model = name.split("-")
    with zipfile.ZipFile(DATABASE / "data" / "data" / f"{data}.json.zip") as archive:
        return [str(DATABASE / "models" / "stan" / f"{model}.stan"), "--data", archive.extract(f"{data}.json", OUT)]


def logistic(rows: int, columns: int) -> list[str]:
    x, y, _ = recipe.logistic_regression(rows, columns)
    predictors, data = {f"x{j}": x[:, j] for j in range(1, columns)}, OUT / f"logistic-{rows}x{columns}.npz"
    np.savez(data, y=y, **predictors)
    return ["y ~ " + " + ".join(predictors), "--data", str(data), "--family", "bernoulli"]


def posteriors() -> Iterator[Posterior]:
    for family in ("gaussian", "bernoulli"):
        for levels in (20, 60, 197):
            model = grouped(f"{family}-{levels}-levels", 10 * levels, levels, family, slope_sd=None)
            yield Posterior(model.name, model.drey_arguments)
    yield from (Posterior(name, partial(list, [name])) for name in BUILT_IN)
    yield from (Posterior(name, partial(posteriordb, name)) for name in POSTERIORDB)
    for name in sorted(path.stem for path in stan_programs.PROGRAMS.glob("*.stan")):
        short = (2, 500) if name in SLOW_PROGRAMS else (4, 1000)
        yield Posterior(f"stan-{name}", partial(stan, name), ("nuts", "split", "laps"), *short)
    for rows, columns in ROWS:
        kernels = ("split", "surrogate", "nuts", "hmcecs")
        yield Posterior(f"logistic-{rows}x{columns}", partial(logistic, rows, columns), kernels, 2, 500)
    # NUTS is at least 12 times slower on each of these (make bench-structured).
    yield from (Posterior(model.name, model.drey_arguments, ("split",), 2, 500) for model in SUITE)


@cache
def digest(drey: Path) -> str:
    return hashlib.sha256(drey.read_bytes()).hexdigest()[:12]


def sample(command: list[object], limit: int) -> dict[str, Any]:
    """Returns a run's CPU seconds, least ESS and other diagnostics, or else a problem."""
    with tempfile.TemporaryDirectory(dir=OUT) as scratch:
        try:
            usage = process.run([*command, "--engine=wasm", "--json", "--quiet", "--out", f"{scratch}/run"], limit)
        except process.OverLimit:
            return {"problem": "killed", "seconds": limit}
        except subprocess.CalledProcessError:
            return {"problem": "refused"}
        run = json.loads(Path(scratch, "run", "run.json").read_text())
    varying = [p for p in json.loads(usage.output)["parameters"].values() if p["sd"]]
    ess = min((p[key] for p in varying for key in ("ess_bulk", "ess_tail") if p[key]), default=0)
    r_hat = max((p["r_hat"] or math.inf for p in varying), default=math.inf)
    size = sum(math.prod(site["shape"]) for site in run["schema"]["sites"] if site["kind"] in ("latent", "auxiliary"))
    result = {"seconds": usage.seconds, "ess": ess, "r_hat": r_hat, "kernel": run["settings"]["kernel"], "size": size}
    return result | run["counts"] | ({} if r_hat <= MAX_R_HAT else {"problem": "R-hat"})


def cost(result: dict[str, Any]) -> float:
    return math.inf if "problem" in result else result["seconds"] * TARGET_ESS / result["ess"]


def measure(drey: Path, posterior: Posterior, kernel: str, best: float = math.inf) -> dict[str, Any]:
    """Returns the run of median cost. It is killed once even independent draws could not make it cheaper than best."""
    limit = math.ceil(min(LIMIT, 1.2 * best * posterior.chains * posterior.draws / TARGET_ESS))
    results = []
    for seed in (1, 2, 3):
        path = OUT / digest(drey) / f"{posterior.name}.{kernel}.{seed}.json"
        if not path.exists():
            command = [drey, "run", *posterior.arguments(), *[f"--kernel={kernel}"] * (kernel != "default")]
            command += [f"--chains={posterior.chains}", f"--draws={posterior.draws}", f"--seed={seed}"]
            write_whole(path, json.dumps(sample(command, limit)))
        results.append(json.loads(path.read_text()))
        if results[0].get("seconds", 1) >= 1 or cost(results[0]) > 1.3 * best:
            break
    return sorted(results, key=cost)[len(results) // 2]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--drey", type=Path, default=Path("bin/drey"), help="the executable whose default is measured")
    parser.add_argument("--by-hand", type=Path, help="another executable, whose results for the kernels are cached")
    parser.add_argument("names", nargs="*", help="prefixes of the posteriors' names (default: all)")
    flags, rows, regrets = parser.parse_args(), [], {}
    OUT.mkdir(parents=True, exist_ok=True)
    for posterior in (p for p in posteriors() if p.name.startswith(tuple(flags.names) or "")):
        posterior = posterior._replace(arguments=cache(posterior.arguments))
        results, best, winner = {}, math.inf, "none"
        for kernel in posterior.kernels:
            results[kernel] = measure(flags.by_hand or flags.drey, posterior, kernel, best)
            if kernel in EXACT and cost(results[kernel]) < best:
                best, winner = cost(results[kernel]), kernel
        default = measure(flags.drey, posterior, "default")
        if best < math.inf:
            regrets[posterior.name] = cost(default) / best
        cells = {name: r.get("problem") or figure(cost(r)) for name, r in (results | {"default": default}).items()}
        regret = figure(regrets[posterior.name]) if posterior.name in regrets else "–"
        rows.append([posterior.name, default.get("kernel", "–"), cells["default"], winner, cells.get(winner, "–")])
        rows[-1] += [regret, cells.get("hmcecs", "")]
        print(*rows[-1], file=sys.stderr)
    finite = [regret for regret in regrets.values() if regret < math.inf]
    rows.append([f"geometric mean of {len(finite)}", "", "", "", "", figure(geometric_mean(finite or [math.nan])), ""])
    print(marked("regret", ["posterior", "default", "s", "best by hand", "s", "regret", "hmcecs, s"], rows))


if __name__ == "__main__":
    main()
