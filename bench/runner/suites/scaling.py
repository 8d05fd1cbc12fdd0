"""How soon one slow model converges with more cores: in gradients, and on an emulated cluster."""

import json
import tempfile
from dataclasses import replace
from functools import partial
from pathlib import Path

import numpy as np
from bench.runner import comparisons, diagnostics, tables
from bench.runner.cases import Model, posteriordb
from bench.runner.records import Result, Settings, rounded
from bench.runner.session import Session
from bench.runner.suites.suite import Suite
from bench.runner.tool import Job
from bench.scaling.held_out import FROM_POSTERIORDB
from bench.scaling.posteriors import TUNED, TURNOVER
from bench.structured.posteriors import DATA, OUT, write_whole
from bench.structured.simulate import Array

REFERENCE_DRAWS, REFERENCE_SEED = 4000, 1000


def posteriors() -> list[Model]:
    held_out = [replace(posteriordb(entry), name=name) for name, entry in FROM_POSTERIORDB.items()]
    held_out.append(Model("turnover", TURNOVER))
    return held_out + [Model(name, arguments) for name, arguments in TUNED.items()]


def lockstep(cores: int) -> Settings:
    """Returns what --chains auto chooses on a cluster of 16 to 128 cores. A local run then has the same draws."""
    return {"kernel": "lockstep", "chains": cores, "stop-ess": 400, "draws": max(1000, 64_000 // cores)}


def reference(session: Session) -> Array:
    """Returns the means and sds of a long run with the defaults, which is made once."""
    path = DATA / "scaling" / f"{session.case.name}.reference.json"
    if not path.exists():
        with tempfile.TemporaryDirectory(dir=OUT) as scratch:
            job = Job(session.case, {"draws": REFERENCE_DRAWS}, REFERENCE_SEED, SUITE.limit, Path(scratch))
            draws = np.asarray(session.store.tools["drey"].sample(job).draws)
        write_whole(path, json.dumps([draws.mean((0, 1)).tolist(), draws.std((0, 1)).tolist()]))
    return np.array(json.loads(path.read_text()))


def errors(session: Session, draws: Array) -> Result:
    """Many short chains need drey's nested R-hat, so a long run is the independent check of their result."""
    mean, sd = reference(session)
    z, ratio = np.abs(draws.mean((0, 1)) - mean) / sd, draws.std((0, 1)) / sd
    worst = {"mean_error": rounded(z.max()), "sd_ratio": rounded(ratio[np.abs(np.log(ratio)).argmax()])}
    return worst | {"ess": diagnostics.diagnose(draws).get("ess", 0)}


def count_gradients(session: Session) -> None:
    session.converge("drey", {"kernel": "nuts", "save-warmup": True})
    for cores in tables.CORES:
        session.run("drey", lockstep(cores), diagnose=partial(errors, session))


def emulate(session: Session) -> None:
    """The plan knows only the real cost of a gradient, so it could choose a transport map, whose fit is not slowed."""
    for slots in (*tables.CORES, 1024):
        session.run("cluster", {"kernel": "lockstep", "chains": "auto", "slots": slots}, diagnose=lambda _: {})


SUITE = Suite(posteriors, count_gradients, tables.scaling, limit=120)
EMULATED = Suite(posteriors, emulate, comparisons.emulated, limit=120)
