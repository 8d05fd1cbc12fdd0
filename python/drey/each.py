"""sample_each: fits one model to many data sets, with `drey run --each`."""

from __future__ import annotations

import glob
import os
import shutil
import tempfile
from collections.abc import Hashable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from drey import files, messages, models, process, tables, task, warnings
from drey import progress as displays
from drey.errors import InputError, OptionError, briefly

if TYPE_CHECKING:
    from pandas import DataFrame


@briefly
def sample_each(model: Any, datasets: Any, /, **options: Any) -> DataFrame:
    """Fits one model to each of many data sets, in parallel, and returns their summaries. The draws are not kept.

    This is much faster than calling `sample` in a loop, because the model is compiled once for all data sets of the
    same shape. A data set that cannot be fitted does not stop the others.

    Args:
        model: A formula such as `"orders ~ price"`, or any model that `sample` takes. The data sets replace a
            NumPyro model's array arguments, or a PyMC model's `pm.Data`, by name and with the same shapes.
        datasets: A dict or a list of data sets, a pandas `groupby`, or a pattern of files such as `"shops/*.csv"`.
            A data set is a data frame, a dict of arrays or the path of a file.
        **options: The options of `sample`, such as `draws`, `seed` or `family`, and the arguments of a NumPyro model
            that all data sets share.

    Returns:
        A row for each data set and parameter, indexed by both, with the columns of `Posterior.summary` and
        `divergences`. `problem` has the warnings about a fit, or `""`. A data set that could not be fitted has a
        single row, with the error as its `problem`.
    """
    from drey.results import frames

    frames.pandas()
    for name in ("data", "dir", "each"):
        if name in options:
            raise OptionError(f"sample_each has no option {name!r}")
    named = _named(datasets)
    if not models.named(model):  # its export reads the data sets too
        named = {key: tables.collect(data) for key, data in named.items()}
    with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
        todo = _prepare(model, list(named.values()), options, scratch)
        with displays.shown(todo.display, f"fitting {len(named)} data sets"):
            if check := todo.check():
                check.before()
            folder, table = os.path.join(scratch, "sets"), os.path.join(scratch, "table.csv")
            keys = _write(named, folder)
            problems = _run(todo, folder, table)
        todo.display.clear()
        result = frames.read_csv(table)
    result["problem"] = [" ".join(problems.get(file, ())) for file in result["file"]]
    result["dataset"] = [keys[file] for file in result.pop("file")]
    if troubled := len(problems):
        text = f"{troubled} of {len(named)} data sets have warnings or errors: see the column problem."
        warnings.warn(warnings.DataSetWarning, text)
    return result.set_index(["dataset", "parameter"])


def _named(datasets: Any) -> dict[Hashable, Any]:
    named: dict[Hashable, Any]
    if isinstance(datasets, (str, os.PathLike)):
        named = {path: path for path in sorted(glob.glob(os.fspath(datasets), recursive=True))}
    elif isinstance(datasets, Mapping):
        named = dict(datasets)
    elif type(datasets).__name__.endswith("GroupBy"):  # of pandas or polars
        named = dict(iter(datasets))
    elif isinstance(datasets, Sequence):
        named = dict(enumerate(datasets))
    else:
        raise InputError(f"want a dict or a list of data sets, a groupby or a pattern, not {type(datasets).__name__}")
    if not named:
        raise InputError(f"there are no data sets in {datasets!r}")
    return named


def _prepare(model: Any, datasets: list[Any], options: Mapping[str, Any], scratch: str) -> task.Task:
    """Returns the task. A Python model is exported once, and the data sets then replace its arrays."""
    from drey.results import program

    if models.named(model):
        return task.prepare("run", model, (), options, scratch)
    arrays = [files.columns(data) for data in datasets]
    if not all(isinstance(data, Mapping) and set(data) == set(arrays[0]) for data in arrays):
        raise InputError("the data sets of a Python model must be dicts of arrays or data frames, with the same names")
    parameters, takes_any = models.parameters(model, 0)
    first = {name: x for name, x in arrays[0].items() if takes_any or name in parameters}
    todo = task.prepare("run", model, (), {**first, **options}, scratch)
    # The program ignores a column that it cannot place, and would silently fit the exported values every time.
    replaceable = [column["name"] for column in program.read(todo.model)["columns"] if column.get("given")]
    if fixed := [name for name in arrays[0] if name not in replaceable]:
        raise InputError(f"the data sets have {fixed}, but the arrays of the model that can vary are {replaceable}")
    return todo


def _write(datasets: Mapping[Hashable, Any], folder: str) -> dict[str, Hashable]:
    """Writes a file for each data set, with names that sort in order, and returns the key of each path."""
    os.mkdir(folder)
    keys = {}
    for i, (key, data) in enumerate(datasets.items()):
        written = _write_table(data, folder) if tables.is_streamed(data) else files.write("data", data, folder)
        if written is None and not (isinstance(data, (str, os.PathLike)) and os.path.isfile(data)):
            raise InputError(f"data set {key!r}: {data!r} is not a file")
        source = Path(written or data)
        path = os.path.join(folder, f"{i:09}{''.join(source.suffixes)}")
        (os.rename if written else shutil.copyfile)(source, path)
        keys[path] = key
    return keys


def _write_table(table: Any, folder: str) -> str:
    path = os.path.join(folder, "data.arrow")
    with open(path, "wb") as file:
        tables.send(table, file.write)
    return path


def _run(todo: task.Task, folder: str, table: str) -> dict[str, list[str]]:
    """Runs the fits, and returns the warnings and errors of each file."""
    problems: dict[str, list[str]] = {}

    def receive(event: process.Event) -> None:
        if event["event"] == "problem":
            text = messages.phrase(event).replace(event["file"], "the data set")
            problems.setdefault(event["file"], []).append(text)

    pattern = os.path.join(folder, "*")
    outcome = process.run(todo.arguments("--each", "--quiet", f"--data={pattern}", f"--out={table}"), receive)
    if outcome.was_interrupted():
        raise KeyboardInterrupt
    # The status is also non-zero if only some fits failed.
    if outcome.status == process.NOT_CONVERGED or not os.path.exists(table):
        raise todo.error(outcome)
    return problems
