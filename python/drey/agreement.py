"""Checks that a program file is the user's model: the executable's log density and gradient must be the library's.

The check runs at the initial points, and after sampling at a few draws; both times also at four points around these.
It ends in agreement at some point, in a ModelError or in an UncheckedModelWarning. docs/adr/0085 gives the reasons.
"""

from __future__ import annotations

import base64
import json
import math
import os
import shutil
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import numpy as np

from drey import flags, models, process, warnings
from drey.comparison import Comparison, Point, Reference
from drey.errors import Error, InputError, ModelError
from drey.origins import Origin
from drey.results import Posterior, program

_DRAWS = 4

# The run that finds values of latent sites that were not stored. It only has to reach the typical set.
_PILOT = {"chains": 1, "warmup": 150, "draws": 5 * _DRAWS, "seed": 0, "max_time": "10s", "quiet": True}

Request = Mapping[str, Any]
"""Options of `drey model density`."""


class _Inconclusive(Exception):
    """No point showed either agreement or a difference."""


class Check:
    """Compares a program file with the model, and its arguments, that it was exported from."""

    def __init__(self, reference: Reference, path: str, manifest: Mapping[str, Any], options: Request) -> None:
        self._reference, self._path, self._manifest, self._options = reference, path, manifest, options
        self._program = {"no_reduce": options.get("no_reduce") or None}
        latent = [site for site in manifest["sites"] if site["kind"] == "latent"]
        self._latent = [site["name"] for site in latent if math.prod(site["shape"])]
        self._empty = {site["name"]: np.empty(site["shape"]) for site in latent if site["name"] not in self._latent}
        self._free = {site["name"] for site in latent if math.prod(site["unconstrained_shape"])}
        self._has_failed = False  # whether the library can't evaluate the model, which a warning has said
        self.interrupted = False
        """Whether Ctrl-C ended the check after the run, which a warning has said."""

    def before(self, defer: bool = False) -> None:
        """Raises ModelError if they differ near the run's initial points.

        With defer, finding no point to compare is no reason to warn: the run will fail, or after will have its draws.
        """
        init = self._options.get("init")
        starts = {name: self._options.get(name) for name in ("init", "init_strategy", "seed")}
        starts["chains"] = len(init) if isinstance(init, (list, tuple)) else None
        try:
            problem = self._compare([starts, {}], posterior=False)  # the run says what is wrong with its options
        except _Inconclusive as e:
            if not defer:
                self._warn(" near the initial values", e)
        except (Error, warnings.DreyWarning):
            raise
        except Exception as e:  # whatever the library raises for a model that only the export can evaluate
            self._has_failed = True
            self._warn("", e)
        else:
            if problem:
                raise ModelError(f"{self._head('initial values')}: {problem}. There are no draws. {self._advice()}")

    def after(self, result: Posterior, directory: str | None) -> None:
        """Raises ModelError if they differ near some draws. A temporary run is then copied, so that it lasts."""
        if self._has_failed:
            return
        try:
            problem = self._compare(self._at_draws(self._complete_draws(result)), posterior=True)
        except warnings.DreyWarning:  # which the caller has made an error
            raise
        except (Exception, KeyboardInterrupt) as e:  # nothing that goes wrong here may cost the draws
            self.interrupted = isinstance(e, KeyboardInterrupt)
            self._warn(" near the posterior draws", e)
            return
        if problem:
            kept = directory or shutil.copytree(result.directory, tempfile.mkdtemp(prefix="drey-"), dirs_exist_ok=True)
            doubt = f"The draws may be wrong; drey.open({kept!r}) reads them"
            raise ModelError(f"{self._head('posterior draws')}: {problem}. {doubt}. {self._advice()}")

    def _complete_draws(self, result: Posterior) -> list[dict[str, Any]]:
        """Returns some draws of all latent sites. If the run left some out, they come from a short run that doesn't.

        Checkpoints would not do: they are in the kernel's own coordinates, and fits and fetched runs have none.
        """
        stored = result._drawn["posterior"].arrays
        draws = _some_draws({name: stored[name] for name in self._latent if name in stored})
        missing = [name for name in self._latent if name not in stored]
        if not missing:
            return draws
        known = self._as_init(draws[:1]) if "unconstrain" in self._manifest["programs"] else []
        with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
            options = {**_PILOT, **self._program, "init": known or None, "out": os.path.join(scratch, "pilot")}
            try:
                process.call("run", *flags.arguments(options, scratch), "--", self._path)
                stored = Posterior(os.path.join(scratch, "pilot"))._drawn["posterior"].arrays
            except Error:
                stored = {}
            if complete := _some_draws({name: stored[name] for name in self._latent if name in stored}):
                return complete
        reason = _Inconclusive(f"the run did not store {missing[0]!r}, and a short run that does made no draws")
        if not known:
            raise reason
        self._warn(" near the posterior draws", reason)
        return draws  # the other sites then have their initial values

    def _as_init(self, draws: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """Returns draws without the sites that take no initial value, such as a simplex of one element."""
        return [{name: x for name, x in draw.items() if name in self._free} for draw in draws]

    def _at_draws(self, draws: list[dict[str, Any]]) -> Iterator[Request]:
        """Yields requests for draws: the executable finds their positions if it can, and else the library does."""
        if not self._latent:
            yield {}
        if draws and "unconstrain" in self._manifest["programs"]:
            yield {"init": self._as_init(draws), "chains": len(draws)}
        if draws and len(draws[0]) == len(self._latent):
            found = [self._reference.position({**self._empty, **draw}) for draw in draws]
            if positions := [x.tolist() for x in found if np.isfinite(x).all()]:  # a draw on a bound has none
                yield {"positions": positions}

    def _compare(self, requests: Iterable[Request], posterior: bool) -> str:
        """Describes a difference, or returns '' for agreement, at the points of the first request that shows either."""
        reason = "no point has a finite log density and gradient in both"
        with models.running(), ThreadPoolExecutor(1) as pool:
            for request in requests:
                pending = pool.submit(self._evaluate, request)
                self._reference.quick  # noqa: B018  (compiles while the executable runs)
                try:
                    points, solver = pending.result()
                except InputError as e:
                    reason = str(e)
                    continue
                comparison = Comparison(self._reference, self._manifest, points, posterior, solver)
                if (index := comparison.first_difference()) is not None:
                    try:
                        return comparison.describe(self._evaluate({**request, "by_site": True})[0][index])
                    except (Exception, KeyboardInterrupt):  # a difference must not end as a warning
                        return "the log density or its gradient is not the same"
                if comparison.confirmed:
                    return ""
        raise _Inconclusive(reason)

    def _evaluate(self, request: Mapping[str, Any]) -> tuple[list[Point], bool]:
        """Returns the executable's results, and whether the model has an adaptive solver."""
        with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
            options = {**request, **self._program}
            if "positions" in options:
                options["positions"] = os.path.join(scratch, "positions.json")
                with open(options["positions"], "w", encoding="utf-8") as file:
                    json.dump(request["positions"], file)
            reply = json.loads(process.call("model", "density", *flags.arguments(options, scratch), "--", self._path))

        def array(text: str) -> Any:
            return np.frombuffer(base64.b64decode(text), "<f8")

        points = [
            Point(
                array(p["position"]),
                float(array(p["log_density"])[0]),
                array(p["gradient"]),
                {name: array(x) for name, x in p["params"].items()},
                {name: float(array(x)[0]) for name, x in p["sites"].items()},
            )
            for p in reply["points"]
        ]
        return points, reply["adaptive_solver"]

    def _warn(self, where: str, error: BaseException) -> None:
        said = "interrupted" if isinstance(error, KeyboardInterrupt) else str(error).strip() or type(error).__name__
        text = f"the exported model could not be compared with {self._reference.library}'s own{where}"
        warnings.warn(warnings.UncheckedModelWarning, f"{text}: {said.splitlines()[0]}")

    def _head(self, points: str) -> str:
        return f"the exported model differs from {self._reference.library}'s near the {points}"

    def _advice(self) -> str:
        remedy = "call numpyro.enable_x64() first, or " if self._reference.single else ""
        return (
            "If the model draws random numbers or changes between calls, compute those values once, outside it. "
            f"Otherwise please report this as a bug in drey, and meanwhile {remedy}use the library's own sampler"
        )


def of(origin: Origin, path: str, options: Request) -> Check | None:
    """Returns the check of a run with these options, or None if no library has the model, as with a black box."""
    manifest = program.read(path)
    reference = origin.reference(manifest)
    return None if reference is None else Check(reference, path, manifest, options)


def _some_draws(arrays: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Returns a few finite draws, from different chains and spread over their length."""
    chains, length = next(iter(arrays.values())).shape[:2] if arrays else (0, 0)
    places = [(i % chains, length - 1 - i * length // _DRAWS) for i in range(_DRAWS if chains * length else 0)]
    draws = [{name: np.array(x[at]) for name, x in arrays.items()} for at in places]
    return [draw for draw in draws if all(np.isfinite(x).all() for x in draw.values())]
