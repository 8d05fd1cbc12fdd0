"""Runs on a cluster: submit begins one and returns at once, a Run watches it, ends it and fetches its draws."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from drey import flags, notes, process, task
from drey import progress as displays
from drey.errors import Error, OptionError, briefly

if TYPE_CHECKING:
    from drey.origins import Origin
    from drey.results import Posterior


@briefly
def submit(model: Any = None, /, *args: Any, cluster: str | None = None, **more: Any) -> Run:
    """Begins a run on a cluster and returns at once.

    model and the keywords are as for sample; the options are the flags of `drey submit` (print(drey.options("submit")) lists
    them). cluster is nats://HOST:PORT, by default what DREY_CLUSTER has in the environment. With guide= the run is a fit, and the
    options are those of `drey submit fit`.
    """
    keywords = more if cluster is None else {"cluster": cluster, **more}
    with tempfile.TemporaryDirectory(prefix="drey-") as inputs:
        todo = task.prepare("submit fit" if "guide" in more else "submit", model, args, keywords, inputs)
        with displays.shown(todo.display):
            if check := todo.check():
                check.before()
            return _submit(todo)


def _submit(todo: task.Task) -> Run:
    if todo.options.get("each"):
        raise OptionError("there is no option 'each': call drey.submit for each data set, or use drey.sample_each")
    outcome = process.run(todo.arguments())
    if outcome.status != 0 and not outcome.was_interrupted():
        raise todo.error(outcome)
    todo.display.clear()
    run = Run(outcome.check().strip(), todo.options.get("cluster"), todo.options.get("certs"))
    run._origin = todo.origin
    for note in outcome.notes:
        notes.of_event(note, todo.display)
    return run


def sample_there(todo: task.Task) -> Posterior:
    """Makes a run on a cluster and fetches it. Ctrl-C ends it there too, with the draws that all chains have."""
    todo.command = "submit"
    run = _submit(todo)
    if run._follow(todo.display):
        return run._fetch(todo.directory, todo.display, todo.diagnosed)
    todo.interrupted = True
    try:
        run.stop()
        with task.place(todo.directory) as path:
            process.call(*run._command("pull"), path)
            return todo.result(path, task.kept(path))
    except Error as e:  # the run had no draws, or the cluster is out of reach
        raise KeyboardInterrupt from e


class _Enough(Exception):
    """Ends a command of which no more is wanted."""


class Run:
    """A run on a cluster, which goes on whether or not Python does: drey.Run(id, cluster) finds it again."""

    def __init__(self, id: str, cluster: str | None = None, certs: str | os.PathLike[str] | None = None) -> None:
        self.id = id
        self._place = flags.arguments({"cluster": cluster, "certs": certs}, "")
        self._origin: Origin | None = None  # the model in Python, where this process began the run

    def __repr__(self) -> str:
        return f"<drey.Run {self.id}>"

    @briefly
    def status(self) -> Mapping[str, Any]:
        """Returns how the run goes: the object that `drey watch --json` prints, which docs/reference/json-output.md describes."""
        status: dict[str, Any] = {}

        def first(event: process.Event) -> None:
            status.update(event)
            raise _Enough

        try:
            process.run(self._command("watch", "--json"), first, "stdout").check()
        except _Enough:
            pass
        return status

    @briefly
    def watch(self, progress: bool = True) -> None:
        """Shows how the run goes until it ends. Ctrl-C ends the watching, not the run."""
        with displays.shown(displays.display(progress)) as display:
            if not self._follow(display):
                display.note(f"run {self.id} goes on")

    @briefly
    def stop(self, wait: bool = False) -> None:
        """Ends the run with the draws that all chains have; with wait, once all have as many as the foremost, and some."""
        process.call(*self._command("stop", f"--wait={str(wait).lower()}"))

    @briefly
    def result(self, dir: str | os.PathLike[str] | None = None, progress: bool = True) -> Posterior:
        """Waits until the run has ended and fetches it, into dir or else into a temporary directory that goes with the result."""
        if not self._follow(displays.display(False)):
            raise KeyboardInterrupt
        return self._fetch(dir, displays.display(progress))

    def _command(self, name: str, *flags: str) -> list[str]:
        return [name, *flags, *self._place, "--", self.id]

    def _follow(self, display: displays.Display) -> bool:
        """Shows the run until it ends, or reports that Ctrl-C came before. A run that failed is an error."""
        outcome = process.run(self._command("watch", "--json"), lambda event: display.show(event["text"], event["share"]), "stdout")
        display.close()
        if outcome.was_interrupted():
            return False
        outcome.check()
        return True

    def _fetch(self, directory: str | os.PathLike[str] | None, display: displays.Display, diagnosed: bool = True) -> Posterior:
        with task.place(directory) as path:
            process.call(*self._command("pull"), path)
            return task.posterior(path, directory is None, display, self._origin, diagnosed=diagnosed)
