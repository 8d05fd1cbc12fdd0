"""The groups of a run's results, with ArviZ's names: their arrays, and what the dimensions of these are called."""

from __future__ import annotations

import itertools
import json
import math
import os
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from drey import process
from drey.results import arrays
from drey.results.commands import Commands

if TYPE_CHECKING:
    import numpy.typing as npt

    from drey.origins import Origin

DRAWN = ("chain", "draw")
"""The first dimensions of draws."""

_RENAMED = "site:"
"""What `drey export` puts before the name of a site that a statistic has, too."""


class Group(NamedTuple):
    """Arrays by name."""

    arrays: Mapping[str, npt.NDArray[Any]]
    dims: Mapping[str, Sequence[str]]  # of each array
    coords: Mapping[str, Any]  # names of the elements of dimensions, where they have some: as text, or an array of what they are in Python
    types: Mapping[str, str]  # NumPy's names of the types that such text is in Python, where that is known

    def divided(self, names: Iterable[str]) -> tuple[Group, Group]:
        """Returns the group without the arrays of these names, and one with them."""
        inside = set(names)
        parts = ({name: x for name, x in self.arrays.items() if (name in inside) is wanted} for wanted in (False, True))
        without, of = (self._replace(arrays=arrays) for arrays in parts)
        return without, of


NONE = Group({}, {}, {}, {})

_HOISTED = re.compile(r"constant_\d+")
"""Data of a program file that nobody has given a name: arrays that the model has from elsewhere."""


class Groups:
    """The groups of a run's directory. Each is made when it is first asked for; those of draws are of as many as there were then."""

    AT_ONCE: tuple[str, ...] = ("posterior", "sample_stats", "observed_data", "constant_data", "warmup_posterior", "warmup_sample_stats")
    COMPUTED = ("log_likelihood", "posterior_predictive", "prior", "prior_predictive")
    """Groups that take a while."""
    NAMES = (*AT_ONCE, *COMPUTED, "predictions")

    def __init__(self, directory: str, run: Mapping[str, Any], commands: Commands, program: Mapping[str, Any], origin: Origin | None) -> None:
        self._directory, self._run, self._commands, self._program, self._origin = directory, run, commands, program, origin
        self._types = program.get("coord_types", {})
        self._sites = _by_name(run["schema"]["sites"])
        self._made: dict[str, Group] = {}
        self._unknown = "these draws were made from a run"
        self.main = "posterior"
        if not run["schema"]["sample_stats"]:  # made of the draws of another directory, which is its only group
            name = os.path.basename(os.path.abspath(directory))
            self.main = name if name in self.COMPUTED else "predictions"
        self._before = self.main == "prior"  # of a model without a run, which has observations, too

    def __contains__(self, name: str) -> bool:
        if self._before:
            return name in ("prior", "prior_predictive", "observed_data", "constant_data") and bool(self[name].arrays)
        if self.main != "posterior":
            return name == self.main
        return name in self.COMPUTED or name in self.AT_ONCE and bool(self[name].arrays)

    def __getitem__(self, name: str) -> Group:
        if name not in self._made:
            match name:
                case "prior" | "prior_predictive" if self._before:
                    drawn, _ = self._sampled("sampling")
                    observed = [site for site, known in self._sites.items() if known["kind"] == "predictive"]
                    self._made["prior"], self._made["prior_predictive"] = drawn.divided(observed)
                case self.main | "sample_stats":
                    self._made[self.main], self._made["sample_stats"] = self._sampled("sampling")
                case "observed_data" | "constant_data":
                    self._made["observed_data"], self._made["constant_data"] = self._data()
                case "warmup_posterior" | "warmup_sample_stats":
                    saved = self._run["settings"].get("save_warmup")
                    self._made["warmup_posterior"], self._made["warmup_sample_stats"] = self._sampled("warmup") if saved else (NONE, NONE)
                case "log_likelihood":
                    self._made[name] = self._computed("computing the log likelihood", "loo")[0]
                case "posterior_predictive":
                    self._made[name] = self.predictions()[1]
                case "prior" | "prior_predictive":
                    self._made["prior"], self._made["prior_predictive"] = self._prior()
        return self._made[name]

    def drawn(self) -> Group:
        """Returns all draws that are not made of others."""
        return joined(self["prior"], self["prior_predictive"]) if self._before else self[self.main]

    def made(self) -> list[str]:
        """Returns the names of the groups that there are without more work."""
        return [name for name, group in self._made.items() if group.arrays]

    def forget(self, name: str) -> None:
        """Makes a group anew when it is next asked for."""
        self._made.pop(name, None)

    def drawn_in_python(self, what: str) -> bool:
        """Reports whether the program file lacks the program that draws predictions or the prior, and the model itself can."""
        return self._origin is not None and what in self._origin.draws and what in self._program.get("unavailable", {})

    def seed(self) -> int:
        """Returns a seed for generators in Python, some of which take no more than 32 bits."""
        return int(self._run["seed"]) % (1 << 32)

    def predictions(self) -> tuple[Group, Group]:
        """Returns the model's deterministic values, and the observations that it predicts for the run's own rows."""
        if self._origin is not None and self.drawn_in_python("predictive"):
            return self._origin.predictive(self, self.seed())
        return self._computed("drawing predictions", "predict")

    def _prior(self) -> tuple[Group, Group]:
        """Returns draws from the prior of all sites that were not observed, and of those that were."""
        if self._origin is not None and self.drawn_in_python("prior"):
            return self._origin.prior(self._shape(), self.seed())
        return self._computed("drawing from the prior", "predict", "--prior")

    def missing(self, name: str) -> str:
        """Says why there is no group of that name, "" for a name that none has."""
        if name not in self.NAMES:
            return ""
        if self.main == "posterior" and name.startswith("warmup_"):
            return f"there is no {name}: save_warmup=True keeps the draws of warmup"
        return f"there is no {name}" + (f": {self._unknown}" if name == "observed_data" else "")

    def _sampled(self, phase: str) -> tuple[Group, Group]:
        """Returns the draws of a phase, and the sampler's statistics of them."""
        flags = ["--stats"] if self._run["schema"]["sample_stats"] else []
        with arrays.scratch(self._directory, self._size()) as place:
            found, said = arrays.read(self._directory, place, f"--phase={phase}", *flags)
        for line in said:
            self._commands.note(line)
        sites, stats = {}, {}
        for name, x in found.items():
            site = name if name in self._sites else name.removeprefix(_RENAMED)
            if site in self._sites and _RENAMED + name not in found:
                sites[site] = x
            else:
                stats[name] = x
        return self._group(sites, self._sites), Group(stats, dict.fromkeys(stats, DRAWN), {}, {})

    def _computed(self, what: str, *command: str) -> tuple[Group, Group]:
        """Returns what a command makes of the draws: of other sites than observed ones, and of these."""
        _, draws = self._shape()
        observations = sum(x.size for x in self["observed_data"].arrays.values())
        with arrays.scratch(self._directory, self._size(observations)) as place:
            made = os.path.join(place, "made")
            self._commands.run(what, *command, f"--out={made}")
            found, _ = arrays.read(made, place)
            with open(os.path.join(made, "run.json"), encoding="utf-8") as file:
                sites = _by_name(json.load(file)["schema"]["sites"])
        found = {name if name in sites else name.removeprefix(_RENAMED): x for name, x in found.items()}
        observed = [name for name in found if sites[name]["kind"] == "predictive"]
        return self._group({name: x[:, :draws] for name, x in found.items()}, sites).divided(observed)

    def _shape(self) -> tuple[int, int]:
        """Returns how many chains and draws there are."""
        chains, draws, *_ = next(iter(self[self.main].arrays.values())).shape
        return chains, draws

    def _size(self, more: int = 0) -> int:
        """Returns about how many bytes the draws have, with so many more numbers in each."""
        settings = self._run["settings"]
        return 8 * int(settings["chains"]) * int(settings["draws"]) * (more + sum(math.prod(site["shape"]) for site in self._sites.values()))

    def _data(self) -> tuple[Group, Group]:
        """Returns what the sites observed, and the rest of the run's data."""
        told = json.loads(process.call("export", "--data", "--", self._directory))
        observed, constant = told["observed_data"], told["constant_data"]
        self._unknown = told.get("note", "the model has no observed sites")
        sites = [*self._sites.values(), *observed.values()]
        labels = {dim: names for site in sites for dim, names in (site.get("coords") or {}).items()} | self._program.get("coords", {})
        known = _by_name(self._program.get("columns", ()))
        for name in filter(_HOISTED.fullmatch, known):
            constant.pop(name, None)
        for name, column in constant.items():
            column |= {k: x for k, x in known.get(name, {}).items() if k in ("dims", "dtype")}
            column.setdefault("dims", [_like(sites, n) for n in column["shape"]])
            column["coords"] = labels
        first, second = ({name: _array(x) for name, x in of.items()} for of in (observed, constant))
        return self._group(first, observed, ()), self._group(second, constant, ())

    def _group(self, found: Mapping[str, npt.NDArray[Any]], sites: Mapping[str, Any], first: tuple[str, ...] = DRAWN) -> Group:
        """Returns arrays with the dimensions that their sites have, as far as xarray takes them."""
        dims: dict[str, Sequence[str]] = {}
        coords: dict[str, Sequence[str]] = {}
        types: dict[str, str] = {}
        lengths: dict[str, int] = {}
        for name, x in found.items():
            named = sites[name].get("dims") or [""] * x.ndim
            labels = sites[name].get("coords") or {}
            own = list(first)
            for i, n in enumerate(x.shape[len(first) :]):
                dim = named[i]
                if not dim or dim in DRAWN or dim in own or dim in found or lengths.get(dim, n) != n:
                    dim = f"{name}_dim_{i}"
                if named[i] in DRAWN:
                    self._commands.note(f"Note: the dimension {named[i]!r} of {name} is called {dim!r}.")
                if len(labels.get(named[i], ())) == n:
                    coords[dim] = labels[named[i]]
                    if named[i] in self._types:
                        types[dim] = self._types[named[i]]
                lengths[dim] = n
                own.append(dim)
            dims[name] = own
        return Group(found, dims, coords, types)


def columns(group: Group, numbered: bool = False) -> dict[str, npt.NDArray[Any]]:
    """Returns draws as a table: a row a draw, a column an element of a site, called by its labels or numbered."""
    import numpy as np

    out: dict[str, npt.NDArray[Any]] = {}
    for name, x in group.arrays.items():
        chains, draws, *shape = x.shape
        out.update(chain=np.repeat(np.arange(chains), draws), draw=np.tile(np.arange(draws), chains))
        labels = [range(n) if numbered else group.coords.get(dim, range(n)) for dim, n in zip(group.dims[name][2:], shape, strict=True)]
        unlike = _RENAMED + name if name in DRAWN else name
        for element, column in zip(itertools.product(*labels), x.reshape(chains * draws, -1).T, strict=True):
            out[f"{unlike}[{','.join(map(str, element))}]" if element else unlike] = column
    return out


def joined(*groups: Group) -> Group:
    """Returns one group with the arrays of several."""
    return Group(*({k: x for part in parts for k, x in part.items()} for parts in zip(*groups, strict=True)))


def _by_name(sites: Iterable[Any]) -> dict[str, Any]:
    return {site["name"]: site for site in sites}


def _like(sites: Iterable[Any], length: int) -> str:
    """Returns the only dimension of that length: a column of data has a number for each of its elements."""
    dims = {dim for site in sites for dim, n in zip(site.get("dims") or (), site["shape"], strict=False) if n == length}
    return dims.pop() if len(dims) == 1 else ""


def _array(told: Mapping[str, Any]) -> npt.NDArray[Any]:
    """Returns an array of which JSON has the elements."""
    import numpy as np

    values = told["values"]
    if any(x is None for x in values):  # not known
        return np.array([np.nan if x is None else x for x in values], float).reshape(told["shape"])
    return np.array(values, _DTYPES.get(told.get("dtype", ""))).reshape(told["shape"])


_DTYPES = {"f64": "f8", "f32": "f4", "i64": "i8", "i32": "i4", "u64": "u8", "u32": "u4", "bool": "?"}
