"""What sample and submit have in common: a model that the program can read, its options, and the posterior in the end."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
import weakref
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from drey import blackbox, exporting, flags, guides, models, notes, process, stan, streaming, tables, warnings
from drey import progress as displays
from drey.errors import Error, InputError, ModelError, OptionError
from drey.origins import Origin

if TYPE_CHECKING:
    from drey.agreement import Check
    from drey.results import Posterior


class Task:
    """A model with the options that are meant for the program."""

    def __init__(self, command: str, model: str, given: Mapping[str, Any], inputs: str, display: displays.Display | None = None) -> None:
        self.command, self.model, self.inputs = command, model, inputs
        self.options = {k: v for k, v in given.items() if k not in ("dir", "progress")}
        self.directory: str | None = os.fspath(given["dir"]) if given.get("dir") is not None else None
        self.origin: Origin | None = None  # of a model in Python
        self.evaluator: blackbox.Evaluator | None = None  # of a black box
        self.diagnosed = True  # whether the summary's warnings are issued
        self.interrupted = False  # whether Ctrl-C came, and the run kept its draws instead of raising
        self.caller_raises = False  # whether the caller then raises KeyboardInterrupt, instead of any warning
        self.display = display or displays.display(given.get("progress", True))

    def check(self) -> Check | None:
        """Returns what compares the program file of a Python model with the model, None for other models."""
        if self.origin is None:
            return None
        from drey import agreement

        return agreement.of(self.origin, self.model, self.options)

    def arguments(self, *more: str) -> list[str]:
        """Returns the program's arguments."""
        return [*self.command.split(), *more, *flags.arguments(self.options, self.inputs, self.command), "--", self.model]

    def result(self, path: str, summary: Mapping[str, Any]) -> Posterior:
        """Returns the posterior that the run has left in a directory."""
        if self.interrupted and not self.caller_raises:
            text = f"the run was interrupted, and the result has only the draws so far: {summary['draws']} of each chain"
            warnings.warn(warnings.InterruptedWarning, text)
        diagnosed = self.diagnosed and not (self.interrupted and self.caller_raises)
        out = posterior(path, self.directory is None, self.display, self.origin, summary, diagnosed)
        if not isinstance(self.options.get("data"), (str, os.PathLike)):
            out._frame = self.options.get("data")
        return out

    def error(self, outcome: process.Outcome) -> Exception:
        """Returns why the program ended: if it was for an option that it hasn't, in Python's words."""
        if outcome.status == process.USAGE:
            known = flags.known(self.command)
            for name in self.options:
                if name not in known.names:
                    return known.unknown(name)
        return outcome.error(self.inputs or None)


def prepare(command: str, model: Any, args: Sequence[Any], keywords: Mapping[str, Any], inputs: str) -> Task:
    """Returns what is to be run, with files for it in the directory inputs."""
    model = models.current() if model is None else model
    guide = None
    if command.endswith("fit") and "guide" in keywords:
        word, guide = guides.resolve(keywords["guide"])
        keywords = {**keywords, "guide": word}
    if isinstance(model, blackbox.BlackBox):
        return _black_box(command, model, args, keywords, inputs)
    if models.named(model):
        path = stan.as_file(model, inputs)
        if guide is not None:
            raise InputError(models.NO_GUIDE)
        if args:
            raise OptionError(f"{path.removeprefix(inputs + os.sep)} takes no arguments: data=FILE gives it other data")
        return Task(command, path, keywords, inputs)
    free, takes_any = models.parameters(model, len(args))
    is_the_models = "data" in free or (takes_any and tables.is_table(keywords.get("data")))
    streams = streaming.is_source(keywords.get("data")) and not is_the_models
    files = {name: x for name, x in keywords.items() if streams and name in flags.FILE_OPTIONS}
    data, rest = models.divide(model, args, {k: x for k, x in keywords.items() if k not in files}, flags.known(command))
    if streams:
        args, data = models.as_arrays(args, data) or (args, data)
        rest |= files
    labels = {name: rest.pop(name) for name in models.LABELS if name in rest}
    wants_params = command.endswith("fit") and rest.get("params") != "fixed"
    fit_params = wants_params and rest.get("guide") not in ("pathfinder", "coupling")
    sites = {"drawn": models.drawn(rest), "fit_params": fit_params, "guide": guide, "minibatches": command.endswith("fit")}
    whole = models.whole_plates(model) if rest.get("kernel") == "hmcecs" or sites["minibatches"] else None

    def export(args: Sequence[Any], data: Mapping[str, Any], directory: str) -> tuple[str, Origin]:
        return exporting.program(whole or model, args, data, labels, directory, **sites)

    with displays.shown(displays.display(rest.get("progress", True)), "tracing the model") as display:
        path, origin = export(args, data, inputs)
        if guide is not None:
            origin.cluster_flags = flags.arguments({name: rest.get(name) for name in ("cluster", "certs")}, "")
        if wants_params and not fit_params and (names := origin.fixed_params()):
            raise ModelError(
                f'guide="{rest["guide"]}" can\'t fit the parameter {names[0]!r}: use another guide, '
                'or params="fixed" to leave all parameters at their initial values'
            )
        if streams:
            streaming.generalise(whole or model, args, data, path, export)
    if whole and not sites["minibatches"]:
        from drey.results import program

        rest = whole.options(program.read(path)) | rest
    todo = Task(command, path, rest, inputs, display)
    todo.origin = origin
    return todo


def _black_box(command: str, model: blackbox.BlackBox, args: Sequence[Any], keywords: Mapping[str, Any], inputs: str) -> Task:
    data, rest = models.divide(model, [None, *args], keywords, flags.known(command))  # its first argument is the point
    if labels := [name for name in models.LABELS if name in rest]:
        raise OptionError(f"give {labels[0]} to drey.BlackBox")
    options = blackbox.defaults(command, rest)
    path, evaluator = models.black_box(model, args, data, inputs)
    todo = Task(command, path, options, inputs)
    todo.origin, todo.evaluator = Origin(), evaluator
    return todo


@contextmanager
def place(directory: str | os.PathLike[str] | None) -> Iterator[str]:
    """Yields the directory for a run's files: the one given, or a new one that is removed if something goes wrong.

    It stays if the program's error names it, as the advice to resume the run does.
    """
    path = os.fspath(directory) if directory is not None else tempfile.mkdtemp(prefix="drey-run-")
    try:
        yield path
    except BaseException as e:
        if directory is None and not (isinstance(e, Error) and path in str(e)):
            shutil.rmtree(path, ignore_errors=True)
        raise


def posterior(
    path: str, temporary: bool, display: displays.Display, origin: Origin | None, summary: Mapping[str, Any] | None = None,
    diagnosed: bool = True,
) -> Posterior:
    """Returns the posterior in a directory, which goes with it if it is a temporary one, and says what is wrong with the draws.

    origin is its model in Python, summary what the program printed of it, if it has.
    """
    from drey import results

    if summary is None:
        summary = json.loads(process.call("summary", "--json", "--", path))
    out = results.Posterior(path, origin)
    if temporary:
        weakref.finalize(out, shutil.rmtree, path, ignore_errors=True)
    for key, name in (("events", "Event"), ("reference_levels", "Reference level")):
        if key in summary:
            pairs = [f'{column} = "{level}"' for column, level in summary[key].items()]
            display.note(f"{name}{'s' if len(pairs) > 1 else ''}: {', '.join(pairs)}.")
    out.told.update(summary["advice"])
    if diagnosed:
        notes.of_summary(summary)
    return out


def kept(path: str) -> Any:
    """Returns the summary of a run that was interrupted. Without draws the interrupt is all there is."""
    try:
        summary = json.loads(process.call("summary", "--json", "--", path))
    except Error:  # nothing was stored yet
        raise KeyboardInterrupt from None
    if summary["draws"] == 0:
        raise KeyboardInterrupt
    return summary


def prior(todo: Task) -> Posterior:
    """Returns draws from the prior of a model that has no run."""
    from drey import results
    from drey.results import held, program

    if todo.origin is not None and "prior" in todo.origin.draws:
        told = program.read(todo.model)
        if "prior" in told.get("unavailable", {}):
            return held.from_prior(todo.origin, told["model"], todo.options.get("seed"), todo.options.get("draws"))
    path = tempfile.mkdtemp(prefix="drey-")
    try:
        outcome = process.run(todo.arguments("--prior", f"--out={os.path.join(path, 'prior')}"))
        if outcome.was_interrupted():
            raise KeyboardInterrupt
        if outcome.status != 0:
            raise todo.error(outcome)
        out = results.open(os.path.join(path, "prior"))
    except BaseException:
        shutil.rmtree(path, ignore_errors=True)
        raise
    weakref.finalize(out, shutil.rmtree, path, ignore_errors=True)
    return out
