"""sample and fit: a run of the program, from a model to its posterior."""

from __future__ import annotations

import json
import os
import tempfile
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from typing import TYPE_CHECKING, Any, Literal

from drey import notes, process, task
from drey import progress as displays
from drey.cluster import SUBMIT_OPTIONS, sample_submitted, stop_and_fetch
from drey.errors import briefly

if TYPE_CHECKING:
    from drey.results import Posterior

_MOST_OVERLAPPED = 32 << 20
"""Bytes of a program file above which a run is so long that overlapping its check saves little."""


@briefly
def sample(
    model: Any = None,
    /,
    *args: Any,
    chains: int | Literal["auto"] | None = None,
    warmup: int | None = None,
    draws: int | None = None,
    seed: int | None = None,
    dir: str | os.PathLike[str] | None = None,
    cluster: str | None = None,
    progress: bool | None = None,
    **more: Any,
) -> Posterior:
    """Draws from the posterior of a model.

    model is the name of one of drey's own ("eight-schools"), the path of a .drey or .stan file, the text of a Stan program, a model of PyMC
    or bambi, or one of NumPyro, whose arguments follow it as for mcmc.run. Without one it is the PyMC model within whose context this is called.
    Keywords that are parameters of the model are its data. All others are options: the flags of `drey run`, with underscores
    (print(drey.options()) lists them). Where a name is both, give the model's by its position. With data=PATH, a NumPyro or PyMC
    model's longest arrays are only example rows: the columns of the same names are streamed from those files instead.

    Without options there are 4 chains of 1000 kept draws after at most 1000 of warmup, with a seed that is drawn. The run's files are in
    dir, which may be "s3://…" or "gs://…", or else in a temporary directory that goes with the result. With cluster="nats://HOST:PORT" the
    run is made there. progress=False hides the progress display, but not warnings.

    If dir holds the run of the same call, that run is continued, or opened if it is complete. Any other run there is an InputError.
    On a cluster, key="NAME" does the same without a directory.

    chains="auto" uses all cores, or all slots of the cluster, and stops once the run has converged with an ESS of 400 (or stop_ess).
    draws is then the most that a chain makes.

    Ctrl-C, or a notebook's stop button, ends the run and returns what was drawn, with an InterruptedWarning.
    """
    named = {"chains": chains, "warmup": warmup, "draws": draws, "seed": seed, "dir": dir, "cluster": cluster, "progress": progress}
    keywords = {k: v for k, v in named.items() if v is not None} | more
    return _make("run", model, args, keywords)


@briefly
def fit(
    model: Any = None,
    /,
    *args: Any,
    guide: Any = None,
    steps: int | None = None,
    draws: int | None = None,
    seed: int | None = None,
    dir: str | os.PathLike[str] | None = None,
    progress: bool | None = None,
    **more: Any,
) -> Posterior:
    """Fits a guide to the posterior of a model, and returns draws of the guide: variational inference, a mode, or Pathfinder.

    The model, its arguments and keywords are as for sample; options are the flags of `drey fit` (print(drey.options("fit")) lists them).
    guide is "normal" (the default), "multivariate", "iaf", "laplace", "pathfinder" or another word of drey fit --guide; the class of one
    of NumPyro's autoguides; or, for a NumPyro model, a guide function or an instance of an autoguide. Without steps the fit
    ends when the loss has settled. A sentence says whether the draws can be trusted.

    Every numpyro.param of the model and the guide is fitted, trees of arrays too, and the result's params has their values.
    """
    named = {"guide": guide, "steps": steps, "draws": draws, "seed": seed, "dir": dir, "progress": progress}
    return _make("fit", model, args, {k: v for k, v in named.items() if v is not None} | more)


def _make(command: str, model: Any, args: Sequence[Any], keywords: Mapping[str, Any]) -> Posterior:
    with tempfile.TemporaryDirectory(prefix="drey-") as inputs:
        return run(task.prepare(command, model, args, keywords, inputs))


def run(todo: task.Task) -> Posterior:
    """Runs a task here, or on the cluster that its options name."""
    with displays.shown(todo.display):
        check = todo.check()
        there = todo.options.get("cluster") is not None
        if check is not None and not there and _can_start_unchecked(todo):
            result = _sample(todo, lambda: check.before(defer=True))
        else:
            if check is not None:
                check.before(defer=not there)
            submitted = there and todo.command == "run" and any(todo.options.get(name) is not None for name in SUBMIT_OPTIONS)
            result = sample_submitted(todo) if submitted else _sample(todo)
    if check is not None:
        check.after(result, todo.directory)
        todo.interrupted |= check.interrupted
    return result


def _can_start_unchecked(todo: task.Task) -> bool:
    """Reports whether a local run may overlap its check: it leaves nothing if killed, and memory holds its data twice."""
    return todo.directory is None and os.path.getsize(todo.model) < _MOST_OVERLAPPED


@briefly
def prior(model: Any = None, /, *args: Any, progress: bool = True, **data: Any) -> Posterior:
    """Draws from the prior of a model, before it is sampled: are the observations of a size that can be?

    The model, its arguments and keywords are as for sample. The result is a mapping of all sites, observed ones included, and has the groups
    prior and prior_predictive.
    """
    with tempfile.TemporaryDirectory(prefix="drey-") as inputs:
        todo = task.prepare("predict", model, args, {"progress": progress, **data}, inputs)
        with displays.shown(todo.display, "drawing from the prior"):
            found = task.prior(todo)
        todo.display.clear()
        return found


def _sample(todo: task.Task, meanwhile: Callable[[], None] = lambda: None) -> Posterior:
    with task.place(todo.directory) as path:
        arguments = todo.arguments("--json", "--progress=json", *_output_flags(todo, path))
        reporter = notes.Reporter(todo.display)
        with ExitStack() as stack:
            environment = stack.enter_context(todo.evaluator.serving(lambda text: notes.of_event({"text": text}, todo.display))) if todo.evaluator else None
            outcome = process.run(arguments, reporter, environment=environment, meanwhile=meanwhile)
        todo.display.close()
        todo.interrupted = outcome.was_interrupted()
        if todo.interrupted and outcome.status != 0:
            if reporter.cluster_run is not None:
                stop_and_fetch(todo, reporter.cluster_run, path)
            summary = task.kept(path)
            remedy = f"use drey.resume({path!r})" if todo.command == "extend" else "repeat the call"
            to_go_on = f"; to continue, {remedy}" if _is_repeatable(todo) else ""
            todo.display.note(f"interrupted: the result has {summary['draws']} draws of each chain{to_go_on}")
        elif outcome.status != 0:
            raise todo.error(outcome)
        else:
            summary = json.loads(outcome.output or process.call("summary", "--json", "--", path))  # one task of a job prints it
        return todo.result(path, summary)


def _output_flags(todo: task.Task, path: str) -> list[str]:
    """Returns the flags that say where a run goes, and whether it may continue one that is there."""
    if todo.command in ("resume", "extend"):  # whose argument is the directory
        return []
    return [f"--out={path}", *(["--resume"] if _is_repeatable(todo) else [])]


def _is_repeatable(todo: task.Task) -> bool:
    """Reports whether the same call would find this run again. Nothing shows whether a black box has changed."""
    return (todo.directory is not None or todo.options.get("key") is not None) and todo.evaluator is None
