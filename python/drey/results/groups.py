"""The groups of a run's results, with ArviZ's names. The program defines them (internal/analysis/export): here they are read when needed."""

from __future__ import annotations

import itertools
import json
import math
import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Any, NamedTuple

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


class Groups:
    """The groups of a run's directory. Each is made when it is first asked for; those of draws are of as many as there were then."""

    AT_ONCE: tuple[str, ...] = ("posterior", "sample_stats", "observed_data", "constant_data", "warmup_posterior", "warmup_sample_stats")
    COMPUTED = ("log_likelihood", "posterior_predictive", "prior", "prior_predictive")
    """Groups that take a while."""
    NAMES = (*AT_ONCE, *COMPUTED, "predictions")
    joining: Mapping[str, Sequence[int]] | None = None
    """The chains and draws "from" and "to" which ArviZ's groups are reshaped; known once the posterior has been read."""

    def __init__(self, directory: str, run: Mapping[str, Any], commands: Commands, program: Mapping[str, Any], origin: Origin | None) -> None:
        self._directory, self._run, self._commands, self._program, self._origin = directory, run, commands, program, origin
        self._types = program.get("coord_types", {})
        self._made: dict[str, Group] = {}
        self._guide_params: dict[str, Any] | None = None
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
                    self._made |= self._read(self._commands, self._size(), "prior", "prior_predictive")
                case "posterior" | "sample_stats":
                    self._made |= self._read(self._commands, self._size(), "posterior", "sample_stats")
                case self.main:
                    self._made[name] = self._read(self._commands, self._size(), "sites")["sites"]
                case "observed_data" | "constant_data":
                    self._made |= self._read(self._commands, 0, "observed_data", "constant_data")
                case "warmup_posterior" | "warmup_sample_stats" if self._run["settings"].get("save_warmup"):
                    self._made |= self._read(self._commands, self._size(), "warmup_posterior", "warmup_sample_stats")
                case "warmup_posterior" | "warmup_sample_stats":
                    self._made[name] = NONE
                case "log_likelihood":
                    self._made |= self._computed("computing the log likelihood", ["loo"], name)
                case "posterior_predictive" if not self.drawn_in_python("predictive"):
                    self._made |= self._computed("drawing predictions", ["predict"], name)
                case "posterior_predictive":
                    self._made[name] = self.predictions()[1]
                case "prior" | "prior_predictive":
                    self._made |= self._prior()
        return self._made[name]

    def drawn(self) -> Group:
        """Returns all draws that are not made of others."""
        return joined(self["prior"], self["prior_predictive"]) if self._before else self[self.main]

    def scratch(self, size: int) -> AbstractContextManager[str]:
        """Returns a temporary directory with room for about that many bytes."""
        return arrays.scratch(self._directory, size)

    def points(self) -> list[str]:
        """Returns the names of the sites of numpyro.param that a fit has optimised."""
        return [site["name"] for site in self._program.get("sites", ()) if site.get("point")]

    def params(self) -> dict[str, Any]:
        """Returns the values of those of them that were stored, which are the same in every draw."""
        stored = self[self.main].arrays
        values = {name: stored[name][0, 0].copy() for name in self.points() if name in stored}
        return values if self._origin is None else {name: self._origin.param(name, x) for name, x in values.items()}

    def guide_params(self) -> dict[str, Any]:
        """Returns the fitted parameters of a guide that are no sites. The fit's last checkpoint has them."""
        if self._origin is None:
            return {}
        if self._guide_params is None:
            points = [site for site in self._program.get("sites", ()) if site.get("point")]
            sizes = {site["name"]: math.prod(site["unconstrained_shape"]) for site in points}
            command = ["model", "guide", *self._origin.cluster_flags]
            self._guide_params = self._origin.guide_params(sizes, lambda: json.loads(self._commands.call(*command)))
        return self._guide_params

    def for_arviz(self, name: str) -> Group:
        """Returns a group with the short chains of chains="auto" joined into long ones, which ArviZ's R-hat needs."""
        group = self[name]
        if self.joining is None or name.startswith("warmup_"):
            return group
        old, new = tuple(self.joining["from"]), self.joining["to"]
        drawn = {site: x for site, x in group.arrays.items() if tuple(group.dims[site][:2]) == DRAWN and x.shape[:2] == old}
        return group._replace(arrays={**group.arrays, **{site: x.reshape(*new, *x.shape[2:]) for site, x in drawn.items()}})

    def join_like(self, run: Groups) -> None:
        """Gives ArviZ these draws in the same chains as those of the run that they were derived from."""
        if "chains" in run._run.get("defaults", ()):  # other runs are never joined, and need not be read
            run.drawn()
            self.joining = run.joining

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
        """Returns the deterministic values of a model that draws in Python, and the observations that it predicts for the run's own rows."""
        assert self._origin is not None
        return self._origin.predictive(self, self.seed())

    def _prior(self) -> dict[str, Group]:
        """Returns draws from the prior of all sites that were not observed, and of those that were."""
        names = "prior", "prior_predictive"
        if self._origin is not None and self.drawn_in_python("prior"):
            return dict(zip(names, self._origin.prior(self._shape(), self.seed()), strict=True))
        return self._computed("drawing from the prior", ["predict", "--prior"], *names)

    def missing(self, name: str) -> str:
        """Says why there is no group of that name, "" for a name that none has."""
        if name not in self.NAMES:
            return ""
        if self.main == "posterior" and name.startswith("warmup_"):
            return f"there is no {name}: save_warmup=True keeps the draws of warmup"
        return f"there is no {name}" + (f": {self._unknown}" if name == "observed_data" else "")

    def _read(self, commands: Commands, size: int, *names: str) -> dict[str, Group]:
        """Returns groups of a directory, which have about that many bytes."""
        with arrays.scratch(self._directory, size) as place:
            layout = arrays.read(commands, place, *names)
        self.joining = layout.get("joined_chains", self.joining)
        if "observed_data" in names:
            self._unknown = layout.get("note", "the model has no observed sites")
        return {name: self._with_empty(name, self._group(layout["groups"][name])) if name in layout["groups"] else NONE for name in names}

    def _with_empty(self, name: str, group: Group) -> Group:
        """Returns draws with the sites of a Python model that have no elements, which a run does not store."""
        import numpy as np

        if name not in ("posterior", "warmup_posterior", "prior") or not group.arrays:
            return group
        empty = [site for site in self._program.get("sites", ()) if 0 in site["shape"] and site["kind"] != "observed"]
        lead = next(iter(group.arrays.values())).shape[:2]
        values = {site["name"]: np.empty((*lead, *site["shape"])) for site in empty}
        return joined(group, Group(values, {site["name"]: [*DRAWN, *site["dims"]] for site in empty}, {}, {}))

    def _group(self, layout: Mapping[str, Any]) -> Group:
        variables, coords = layout["variables"], layout.get("coords", {})
        declared = {dim: name for v in variables for dim, name in zip(v["dims"], v["model_dims"], strict=False)}
        types = {dim: self._types[declared[dim]] for dim in coords if declared.get(dim) in self._types}
        return Group({v["name"]: v["array"] for v in variables}, {v["name"]: v["dims"] for v in variables}, coords, types)

    def _computed(self, what: str, command: Sequence[str], *names: str) -> dict[str, Group]:
        """Returns groups of what a command makes of the draws."""
        _, draws = self._shape()
        size = self._size(sum(x.size for x in self["observed_data"].arrays.values()))
        with arrays.scratch(self._directory, size) as place:
            made = os.path.join(place, "made")
            self._commands.run(what, *command, f"--out={made}")
            groups = self._read(self._commands.of(made), size, *names)
        return {name: g._replace(arrays={site: x[:, :draws] for site, x in g.arrays.items()}) for name, g in groups.items()}

    def _shape(self) -> tuple[int, int]:
        """Returns how many chains and draws there are."""
        chains, draws, *_ = next(iter(self[self.main].arrays.values())).shape
        return chains, draws

    def _size(self, more: int = 0) -> int:
        """Returns about how many bytes the draws have, with so many more numbers in each."""
        settings = self._run["settings"]
        return 8 * int(settings["chains"]) * int(settings["draws"]) * (more + sum(math.prod(site["shape"]) for site in self._run["schema"]["sites"]))


def columns(group: Group, numbered: bool = False) -> dict[str, npt.NDArray[Any]]:
    """Returns draws as a table: a row a draw, a column an element of a site, called by its labels or numbered."""
    import numpy as np

    out: dict[str, npt.NDArray[Any]] = {}
    for name, x in group.arrays.items():
        chains, draws, *shape = x.shape
        out.update(chain=np.repeat(np.arange(chains), draws), draw=np.tile(np.arange(draws), chains))
        labels = [range(n) if numbered else group.coords.get(dim, range(n)) for dim, n in zip(group.dims[name][2:], shape, strict=True)]
        unlike = _RENAMED + name if name in DRAWN else name
        for element, column in zip(itertools.product(*labels), x.reshape(chains * draws, math.prod(shape)).T, strict=True):
            out[f"{unlike}[{','.join(map(str, element))}]" if element else unlike] = column
    return out


def joined(*groups: Group) -> Group:
    """Returns one group with the arrays of several."""
    return Group(*({k: x for part in parts for k, x in part.items()} for parts in zip(*groups, strict=True)))
