"""What a run gives: a mapping of arrays that is also what ArviZ expects."""

from __future__ import annotations

import copy
import functools
import json
import os
import shutil
import sys
import tempfile
import weakref
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from drey import flags, process, tables
from drey.errors import InputError, briefly
from drey.results import labelled
from drey.results.analysis import Scale, _Analyses, prediction_kind
from drey.results.archived import local_directory
from drey.results.commands import Commands
from drey.results.groups import DRAWN, Group, Groups, columns, joined
from drey.results.program import manifest
from drey.results.refits import _Refits
from drey.results.summary import Summary, quantile_names, statistics

if TYPE_CHECKING:
    import numpy.typing as npt

    from drey.origins import Origin


class Posterior(_Analyses, _Refits, Mapping[str, "npt.NDArray[Any]"]):
    """The draws of a run: a mapping from the names of sites to arrays of the shape chains × draws × that of the site.

    It is what ArviZ expects, too: an arviz.InferenceData, or from ArviZ 1 on an xarray.DataTree. isinstance says so once these are
    imported, and it has their groups, attributes and methods, of a real one that is made when one of them is first used.
    """

    _origin: Origin | None = None

    def __init__(self, directory: str, origin: Origin | None = None) -> None:
        self.directory = directory = local_directory(directory, self)
        self._origin = origin
        self.told: set[str] = set()
        """What was said of the draws already: a note is shown once."""
        if not os.path.isfile(os.path.join(directory, "run.json")):
            process.call("summary", "--", directory)  # says what is wrong with it

    @functools.cached_property
    def run(self) -> Mapping[str, Any]:
        """What run.json has: the model, the seed, the settings, the schema of the sites."""
        with open(os.path.join(self.directory, "run.json"), encoding="utf-8") as file:
            return dict(json.load(file))

    @property
    def params(self) -> dict[str, Any]:
        """The fitted values of the sites of numpyro.param, as in the result of NumPyro's SVI.run.

        A tree of arrays has its structure where the result has its model, and is one vector after drey.open. A guide's
        own parameters need the model too, if they have more than 1,000 elements.
        """
        return self._drawn.params() | self._drawn.guide_params()

    @briefly
    def summary(self, prob: float = 0.9) -> Summary:
        """Returns a table of the parameters: means, credible intervals of probability prob, effective sample sizes, R-hat."""
        return Summary(json.loads(process.call("summary", "--json", f"--prob={prob}", "--", self.directory)), prob)

    @briefly
    def predict(
        self, data: Any = None, new_groups: bool = False, *, expected: bool = False, scale: Scale = "response", population: bool = False,
        times: float | Iterable[float] | None = None,
    ) -> Posterior:
        """Returns observations that the model predicts, one for each draw: its own again, or those of other rows of data.

        data are a dict of arrays, a table or a file; for a model in Python, a dict or a table of its arguments or of PyMC's data, and it
        predicts with the functions that NumPyro or PyMC have for that. What a group that the run hadn't has for itself is drawn from the
        model with new_groups. For a formula, expected, scale, population and times are as in prediction_table.
        """
        kind = prediction_kind(expected, scale, population, times)
        if kind and self._origin is not None:
            raise InputError("expected=, scale= and population= need a run of drey.formula: declare a deterministic site instead")
        if self._origin is not None and (data is not None or self._drawn.drawn_in_python("predictive")):
            return self._predicted_in_python(data, new_groups)
        if data is not None and self._program:
            raise InputError(_ELSEWHERE)
        place = tempfile.mkdtemp(prefix="drey-")
        path = os.path.join(place, "posterior_predictive" if data is None and not kind else "predictions")
        try:
            options = {"data": data, "new_groups": new_groups or None, "out": path, **kind}
            self._commands.run("drawing predictions", "predict", *flags.arguments(options, place), scratch=place)
            out = Posterior(path)
            out._program = self._program  # predictions keep none
            out._drawn.join_like(self._drawn)
        except BaseException:
            shutil.rmtree(place, ignore_errors=True)
            raise
        weakref.finalize(out, shutil.rmtree, place, ignore_errors=True)
        return out

    def _predicted_in_python(self, data: Any, new_groups: bool) -> Posterior:
        assert self._origin is not None
        if data is not None:
            return Held({"predictions": self._origin.predict(self._drawn, tables.collect(data), new_groups, self._drawn.seed())}, self.run, self)
        values, observed = self._drawn.predictions()
        return Held({"posterior_predictive": joined(values, observed)}, self.run, self)

    def to_pandas(self, names: str | None = None) -> Any:
        """Returns a pandas.DataFrame of a row a draw, with the columns of `drey export`: chain, draw, mu, theta[0], …

        names="coords" calls the elements of groups a[Linz], names="index" a[3]. A run has the names that it began with.
        """
        import pandas as pd

        if names not in (None, "coords", "index"):
            raise InputError(f"names={names!r}: want 'coords' or 'index'")
        if names is None:  # run.json of versions that numbered all elements has no digest
            names = self.run.get("column_names") or ("coords" if "sha256" in self.run else "index")
        return pd.DataFrame(columns(self._drawn.drawn(), numbered=names == "index"))

    def __getitem__(self, name: str) -> Any:
        if name in self._draws or "/" not in name and name not in self:
            return self._draws[name]
        return self._tree[name] if "/" in name else getattr(self, name)

    def __iter__(self) -> Iterator[str]:
        return iter(self._draws)

    def __len__(self) -> int:
        return len(self._draws)

    def __contains__(self, name: object) -> bool:
        return name in self._draws or isinstance(name, str) and (name in self._drawn or name in vars(self).get("_tree", ()))

    def items(self) -> Any:
        """Returns the sites with their draws. xarray, which takes the result for a DataTree, gets the groups, as in tree.update(post)."""
        if sys._getframe(1).f_globals.get("__name__", "").startswith("xarray."):
            return self._whole().items()
        return super().items()

    def to_netcdf(self, *args: Any, **kwargs: Any) -> Any:
        """Writes the groups that have been computed, as ArviZ does. Periods and times with a zone are written as text."""
        return labelled.storable(self._whole()).to_netcdf(*args, **kwargs)

    def __repr__(self) -> str:
        run, main = self.run, self._drawn.main
        what = run["model"] if main == "posterior" else f"{run['model']}, {main}"
        state = "" if run["state"] == "done" else f", {run['state']}"
        return f"<drey.Posterior of {what}: {run['settings']['chains']} chains, seed {run['seed']}{state}, in {self.directory}>"

    def _repr_html_(self) -> str:
        return self.summary()._repr_html_()

    # No name that begins with _ may be one of InferenceData or DataTree: functions of ArviZ and PyMC use theirs.

    @functools.cached_property
    def _drawn(self) -> Groups:
        return Groups(self.directory, self.run, self._commands, self._program, self._origin)

    @functools.cached_property
    def _program(self) -> Mapping[str, Any]:
        return manifest(self.directory, self.run)

    def _run_directory(self) -> str:
        return self.directory

    @property
    def _commands(self) -> Commands:
        return Commands(self.directory, self.told)

    @property
    def _draws(self) -> Mapping[str, npt.NDArray[Any]]:
        return self._drawn.drawn().arrays

    # What follows makes it ArviZ's.

    @property  # type: ignore[misc]  # object's can be set
    def __class__(self) -> Any:
        return labelled.wanted() or type(self)

    @briefly
    def __getattr__(self, name: str) -> Any:
        """Returns a group, or what ArviZ's object has by that name."""
        ours = hasattr(type(self), name) or name.startswith(("__", "_repr_", "_ipython_"))
        if ours or name.startswith("_") and labelled.wanted() is None:
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}")
        if not labelled.available():
            if name in self._drawn:
                return self._drawn[name].arrays
            why = self._drawn.missing(name)
            raise AttributeError(why or f"{type(self).__name__!r} object has no attribute {name!r}; with ArviZ (pip install arviz) it has more")
        if name in self._drawn:
            self._place(name)
        elif not hasattr(self._tree, name) and (why := self._drawn.missing(name)):
            raise AttributeError(why)
        return getattr(self._whole(), name)

    def _place(self, name: str) -> None:
        """Puts a group into ArviZ's object, unless somebody else has put one there."""
        if not hasattr(self._tree, name):
            labelled.put(self._tree, name, self._dataset(name))

    def _whole(self) -> Any:
        """Returns ArviZ's object with all groups that there are, those that were computed before included."""
        for name in self._drawn.made():
            self._place(name)
        return self._tree

    def __setattr__(self, name: str, value: Any) -> None:
        private = name.startswith("_") and not hasattr(type(self), name) and labelled.wanted() is not None
        if private or name in ("attrs", "encoding", "name") and labelled.available():
            setattr(self._tree, name, value)
        elif labelled.is_group(value):
            labelled.put(self._tree, name, value)
        else:
            super().__setattr__(name, value)

    __setitem__ = __setattr__

    def __delattr__(self, name: str) -> None:
        if name in self._drawn:
            self._drawn.forget(name)
            labelled.remove(self._tree, name)
        else:
            super().__delattr__(name)

    __delitem__ = __delattr__

    def __dir__(self) -> list[str]:
        return [*dir(type(self)), *vars(self), *Groups.NAMES, *dir(labelled.wanted() or object)]

    def __deepcopy__(self, memo: dict[int, Any]) -> Posterior:
        """Returns a copy that has the same groups to compute, and so keeps the directory: az.compare works on copies."""
        out = object.__new__(type(self))
        vars(out).update(vars(self), _drawn=self._drawn, _original=self)
        if "_tree" in vars(self):
            vars(out)["_tree"] = copy.deepcopy(self._tree, memo)
        return out

    def __reduce__(self) -> Any:
        """Pickles are ArviZ's objects, which need no directory."""
        if not labelled.available():
            raise TypeError("draws are pickled with ArviZ (pip install arviz); without it hand on their directory")
        return _itself, (self._whole(),)

    @functools.cached_property
    def _tree(self) -> Any:
        return labelled.tree({name: self._dataset(name) for name in self._drawn.AT_ONCE if name in self._drawn})

    def _dataset(self, name: str) -> Any:
        made = self.run["versions"]["drey"], self.run["created"]
        return labelled.dataset(self._drawn.for_arviz(name), dict(zip(_ATTRIBUTES, ("drey", *made), strict=True)), self._commands.note)


class Held(Posterior):
    """Draws that were made from those of a run, or from the prior of a model."""

    _of: Posterior | None = None

    def __init__(self, groups: Mapping[str, Group], run: Mapping[str, Any], of: Posterior | None = None) -> None:
        """run is what run.json has of a run: the model, the seed, the settings. of is that run, whose directory goes with it."""
        vars(self).update(directory=of.directory if of else "memory", told=set(), run=run, _of=of, _program={}, _drawn=_InMemory(groups))
        if of is not None:
            self._drawn.join_like(of._drawn)

    def predict(self, data: Any = None, new_groups: bool = False, **kind: Any) -> Posterior:
        """Refuses: only the draws of a run predict."""
        raise InputError("these draws were made from a model or a run: predict from the run itself")

    def _run_directory(self) -> str:
        raise InputError("these draws were made in Python and are not stored: call this method of the run itself, or use ArviZ")

    def summary(self, prob: float = 0.9) -> Summary:
        """Returns a table of the draws: means, standard deviations and quantiles."""
        import numpy as np

        if not 0 < prob < 1:
            raise InputError(f"prob={prob}: want more than 0 and less than 1")
        parameters, (lower, upper) = {}, quantile_names(prob)
        for name, x in columns(self._drawn.drawn()).items():
            if name not in DRAWN:
                low, median, high = np.quantile(x, ((1 - prob) / 2, 0.5, (1 + prob) / 2))
                known = {"mean": x.mean(), "sd": x.std(ddof=1), "median": median, lower: low, upper: high}
                parameters[name] = dict.fromkeys(statistics(prob)) | {k: float(v) for k, v in known.items()}
        return Summary({"parameters": parameters}, prob)


class _InMemory(Groups):
    """Groups of which all are there; the first is the main one."""

    def __init__(self, groups: Mapping[str, Group]) -> None:
        self._made, self._program, self._origin = dict(groups), {}, None
        self.main = next(iter(groups))
        self.AT_ONCE = tuple(groups)
        self._before = self.main == "prior"

    def __contains__(self, name: str) -> bool:
        return name in self._made

    def __getitem__(self, name: str) -> Group:
        return self._made[name]

    def missing(self, name: str) -> str:
        """Says why there is no group of that name, "" for a name that none has."""
        return f"there is no {name}: these draws were made from a run" if name in self.NAMES else ""


_ELSEWHERE = """a run's directory does not have the model that predicts other rows: drey.sample(…).predict(data) has it. Without it,
PyMC predicts with pymc.sample_posterior_predictive(post, predictions=True) after pymc.set_data, and NumPyro with
numpyro.infer.Predictive(model, dict(post), batch_ndims=2)"""

_ATTRIBUTES = ("inference_library", "inference_library_version", "created_at")


def _itself(x: Any) -> Any:
    return x
