"""Checks that a program file is the user's model: the executable's log density and gradient must be the library's.

The check runs before sampling, at the initial points, and afterwards at a few draws; both times also at four points
around these. Most points agree at once with the library's own numbers. One that does not gets a second, careful
evaluation, which tells rounding from a real difference. docs/adr/0085 gives the reasons.
"""

from __future__ import annotations

import base64
import json
import math
import os
import shutil
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

import numpy as np

from drey import flags, models, process, warnings
from drey.errors import Error, InputError, ModelError
from drey.results import program

if TYPE_CHECKING:
    from drey.origins import Origin
    from drey.results import Posterior

Evaluator = Callable[[Any, Mapping[str, Any]], tuple[float, Any]]
"""Maps a position and the values of point-estimated sites to the log density and its gradient, which may be None."""


class Reference(Protocol):
    """A model in its own library."""

    library: str
    single: bool
    """Whether the library computes in float32, and careful in float64."""

    @property
    def quick(self) -> Evaluator:
        """The evaluation that is cheapest to set up."""

    @property
    def careful(self) -> Evaluator:
        """The evaluation that decides where the quick one differs from drey's."""

    def rejects_more(self) -> bool:
        """Reports whether the export is meant to be -inf at some points where the library is finite."""

    def by_site(self, position: Any, params: Mapping[str, Any]) -> dict[str, float]:
        """Returns the log densities of the sites, without Jacobians."""

    def place(self, site: str) -> str:
        """Returns FILE:LINE of a site, or ''."""

    def position(self, values: Mapping[str, Any]) -> Any:
        """Returns the position of a draw."""


class _Point(NamedTuple):
    """What the executable computes at a position."""

    position: Any
    log_density: float
    gradient: Any
    params: dict[str, Any]
    sites: dict[str, float]


# Differences of log densities: 0.001 changes a probability by 0.1 %. The relative part is 100 roundings of float32.
_ABSOLUTE, _RELATIVE = 1e-3, 1e-5
# Differences of derivatives, relative to 1 + the derivative. _RELATIVE of the largest one is added, for cancellation.
_OF_DERIVATIVE = 1e-3
# The relative difference allowed where the library contradicts its own gradient, because it has lost its digits.
_UNRELIABLE = 0.05
# A point this far below the best one has no posterior mass, so it may underflow in one library and not in the other.
_NEGLIGIBLE = 30.0
_UNDERFLOW = math.log(np.finfo(float).tiny)

_DRAWS = 4
# No further pair of points is begun after this much evaluation: PyTensor's Python backend is slow in long loops.
_SECONDS = 1.0


class Check:
    """Compares a program file with the model, and its arguments, that it was exported from."""

    def __init__(self, origin: Origin, path: str) -> None:
        self._path, self._manifest = path, program.read(path)
        self._reference = origin.reference(self._manifest)

    def before(self, options: Mapping[str, Any]) -> None:
        """Raises ModelError if they differ near the initial points of a run with these options."""
        if self._reference is None:
            return
        init = options.get("init")
        starts = {name: options.get(name) for name in ("init", "init_strategy", "seed")}
        starts["chains"] = len(init) if isinstance(init, (list, tuple)) else None
        if problem := self._compare([starts, {}], posterior=False):  # the run says what is wrong with its options
            raise ModelError(f"{problem}. Nothing was sampled. {self._advice()}")

    def after(self, result: Posterior, directory: str | None) -> None:
        """Raises ModelError if they differ near some draws. A temporary run is then copied, so that it lasts."""
        if self._reference is None:
            return
        try:
            problem = self._compare(self._at_draws(result), posterior=True)
        except KeyboardInterrupt:
            warnings.warn(warnings.NoteWarning, "the check of the exported model at the draws was interrupted")
            return
        except warnings.DreyWarning:  # which the caller has made an error
            raise
        except Exception as e:  # nothing that goes wrong here may cost the draws
            self._give_up(e)
            return
        if problem:
            kept = directory or shutil.copytree(result.directory, tempfile.mkdtemp(prefix="drey-"), dirs_exist_ok=True)
            raise ModelError(f"{problem}. The draws may be wrong; drey.open({kept!r}) reads them. {self._advice()}")

    def _at_draws(self, result: Posterior) -> list[dict[str, Any]]:
        """Returns requests for draws: several, or else one at a time, since a draw on a bound has no position."""
        assert self._reference is not None
        stored = result._drawn["posterior"].arrays
        names = [site["name"] for site in self._manifest["sites"] if site["kind"] == "latent"]
        latent = {name: stored[name] for name in names if name in stored}
        if not any(x.size for x in latent.values()):
            return []
        chains, length = next(iter(latent.values())).shape[:2]
        places = [(i % chains, length - 1 - i * length // _DRAWS) for i in range(_DRAWS)]
        draws = [{name: x[at] for name, x in latent.items()} for at in places]
        if "unconstrain" in self._manifest["programs"]:
            draws = [{name: x for name, x in draw.items() if x.size} for draw in draws]
            return [{"init": some, "chains": len(some)} for some in (draws, *([draw] for draw in draws))]
        if len(latent) < len(names):
            return []
        with models.running():
            positions = [x.tolist() for x in map(self._reference.position, draws) if np.isfinite(x).all()]
        return [{"positions": positions}] if positions else []

    def _compare(self, requests: Sequence[Mapping[str, Any]], posterior: bool) -> str:
        """Describes a difference at the points of the first request that the executable accepts, or returns ''."""
        assert self._reference is not None
        with models.running(), ThreadPoolExecutor(1) as pool:
            pending = pool.submit(self._first_accepted, requests)
            try:
                self._reference.quick  # noqa: B018  (compiles while the executable runs)
                if (found := pending.result()) is None:
                    return ""
                request, points, solver = found
                comparison = _Comparison(self._reference, self._manifest, points, posterior, solver)
                index = comparison.first_difference()
            except (Error, warnings.DreyWarning):
                raise
            except Exception as e:  # whatever the library raises for a model that only the export can evaluate
                self._give_up(e)
                return ""
            if index is None:
                return ""
            return comparison.describe(self._evaluate({**request, "by_site": True})[0][index])

    def _first_accepted(self, requests: Sequence[Mapping[str, Any]]) -> tuple[Any, list[_Point], bool] | None:
        for request in requests:
            try:
                return request, *self._evaluate(request)
            except InputError:
                continue
        return None

    def _evaluate(self, request: Mapping[str, Any]) -> tuple[list[_Point], bool]:
        """Returns the executable's results, and whether the model has an adaptive solver."""
        with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
            options = dict(request)
            if "positions" in options:
                options["positions"] = os.path.join(scratch, "positions.json")
                with open(options["positions"], "w", encoding="utf-8") as file:
                    json.dump(request["positions"], file)
            reply = json.loads(process.call("model", "density", *flags.arguments(options, scratch), "--", self._path))

        def array(text: str) -> Any:
            return np.frombuffer(base64.b64decode(text), "<f8")

        points = [
            _Point(
                array(p["position"]),
                float(array(p["log_density"])[0]),
                array(p["gradient"]),
                {name: array(x) for name, x in p["params"].items()},
                {name: float(array(x)[0]) for name, x in p["sites"].items()},
            )
            for p in reply["points"]
        ]
        return points, reply["adaptive_solver"]

    def _give_up(self, error: Exception) -> None:
        assert self._reference is not None
        said = (str(error).strip().splitlines() or [type(error).__name__])[0]
        text = f"the exported model could not be compared with {self._reference.library}'s own: {said}"
        self._reference = None
        warnings.warn(warnings.NoteWarning, text)

    def _advice(self) -> str:
        assert self._reference is not None
        remedy = "call numpyro.enable_x64() first, or " if self._reference.single else ""
        return (
            "If the model draws random numbers or changes between calls, compute those values once, outside it. "
            f"Otherwise please report this as a bug in drey, and meanwhile {remedy}use the library's own sampler"
        )


class _Comparison:
    """The executable's results at some points, against a reference."""

    def __init__(
        self, reference: Reference, manifest: Mapping[str, Any], points: Sequence[_Point], posterior: bool, solver: bool
    ) -> None:
        self._reference, self._points, self._posterior, self._solver = reference, points, posterior, solver
        self._parts = {
            site["name"]: slice(site["offset"], site["offset"] + math.prod(site["unconstrained_shape"]))
            for site in manifest["sites"]
            if site["kind"] == "latent" and not site.get("drawn") and not site.get("point")
        }
        self._continuous = np.zeros(manifest["dimension"], bool)
        for part in self._parts.values():
            self._continuous[part] = True
        usable = [p.log_density for p in points if np.isfinite(p.log_density) and np.isfinite(p.gradient).all()]
        self._best = max(usable, default=-math.inf)

    def first_difference(self) -> int | None:
        """Returns the index of the first point with a difference that rounding does not explain."""
        spent, rounding = 0.0, 0.0
        for i, point in enumerate(self._points):
            if spent > _SECONDS and i % 2 == 0:
                break
            began = time.monotonic()
            value, gradient = self._reference.quick(point.position, point.params)
            spent += time.monotonic() - began
            if self._agrees(point, value, gradient):
                continue
            if self._differs(point):
                return i
            if i % 2 == 0 and np.isfinite(value) and not _close(point.log_density, value):  # the odd ones are no draws
                rounding = max(rounding, abs(point.log_density - value))
        if self._posterior and self._reference.single and rounding > 1:
            warnings.warn(
                warnings.NoteWarning,
                f"in float32, {self._reference.library}'s log density is off by {rounding:.3g} at a draw. drey sampled "
                "in float64; call numpyro.enable_x64() first if you use the draws with the model",
            )
        return None

    def _agrees(self, point: _Point, value: float, gradient: Any) -> bool:
        """Reports whether a quick evaluation settles the matter."""
        if not np.isfinite(value):
            return not np.isfinite(point.log_density)
        if gradient is not None and not np.isfinite(gradient).all():  # rewrites or float64 may make it finite
            return False
        return _close(point.log_density, value) and not self._wrong_derivatives(point, gradient).any()

    def _differs(self, point: _Point) -> bool:
        value, gradient = self._reference.careful(point.position, point.params)
        if not np.isfinite(value):
            return bool(np.isfinite(point.log_density)) and self._matters(point.log_density)
        if not np.isfinite(point.log_density):
            return self._matters(value) and not (point.log_density == -math.inf and self._reference.rejects_more())
        wrong = self._wrong_derivatives(point, gradient)
        if not np.isfinite(point.gradient[wrong]).all():
            return self._matters(value)
        if _close(point.log_density, value) and not wrong.any():
            return False
        if self._solver and _close(point.log_density, value, _OF_DERIVATIVE):  # an adjoint is exact to tolerances only
            return bool(self._wrong_derivatives(point, gradient, _UNRELIABLE).any()) and self._is_smooth(point)
        return not _close(point.log_density, value, _UNRELIABLE) and self._matters(value) or self._is_smooth(point)

    def _matters(self, value: float) -> bool:
        """Reports whether a log density is too high for underflow to explain a difference."""
        if not np.isfinite(self._best):
            return True
        return value > self._best - _NEGLIGIBLE and (self._posterior or value > _UNDERFLOW)

    def _wrong_derivatives(self, point: _Point, gradient: Any, of_largest: float = _RELATIVE) -> Any:
        """Returns which elements of drey's gradient differ from the finite ones of the library's."""
        if gradient is None:
            return np.zeros_like(self._continuous)
        compared = self._continuous & np.isfinite(gradient)
        size = np.abs(np.where(compared, gradient, 0))
        with np.errstate(invalid="ignore", over="ignore"):
            error = np.abs(point.gradient - gradient)
        return compared & ~(error <= _OF_DERIVATIVE * (1 + size) + of_largest * size.max())

    def _is_smooth(self, point: _Point) -> bool:
        """Reports whether the library's gradient predicts its own log density nearby.

        It does not where digits are lost, as in a nearly singular covariance matrix or log(1 - cdf) far in the tail.
        Two correct implementations differ there.
        """
        value, gradient = self._reference.careful(point.position, point.params)
        signs = np.random.default_rng(0).choice([-1.0, 1.0], len(point.position))
        step = 1e-7 * signs * (1 + np.abs(point.position)) * self._continuous
        up, down = (self._reference.careful(point.position + s, point.params)[0] for s in (step, -step))
        noise = 1e-13 * (1 + abs(value))
        if gradient is None or not np.isfinite(gradient).all():
            return bool(abs(up + down - 2 * value) <= 1e-3 * abs(up - down) + noise)
        return bool(abs((up - down) / 2 - gradient @ step) <= 1e-4 * np.linalg.norm(gradient * step) + noise)

    def _named(self, sites: Sequence[str]) -> str:
        places = [(site, self._reference.place(site)) for site in sites[:3]]
        named = ", ".join(f"{site!r} ({place})" if place else repr(site) for site, place in places)
        return named + (f" and {len(sites) - 3} more" if len(sites) > 3 else "")

    def describe(self, point: _Point) -> str:
        """Says what differs at a point that has the sites' log densities."""
        library = self._reference.library
        value, gradient = self._reference.careful(point.position, point.params)
        where = "near the posterior draws" if self._posterior else "near the initial values"
        head = f"the exported model differs from {library}'s {where}"
        wrong = self._wrong_derivatives(point, gradient if np.isfinite(value) else None)
        sites = [name for name, part in self._parts.items() if wrong[part].any()]
        if _close(point.log_density, value):
            i = int(np.argmax(wrong))
            numbers = f"{point.gradient[i]:.7g} in drey and {gradient[i]:.7g} in {library}"
            return f"{head}: the gradient differs for {self._named(sites)}, where a derivative is {numbers}"
        theirs = self._reference.by_site(point.position, point.params)
        ours = {name: x for name, x in point.sites.items() if name in theirs}
        if terms := [k for k, x in ours.items() if np.isfinite([x, theirs[k]]).any() and not _close(x, theirs[k])]:
            numbers = f"{ours[terms[0]]:.7g} in drey and {theirs[terms[0]]:.7g} in {library}"
            return f"{head}: the log density of {self._named(terms[:1])} is {numbers}"
        text = f"{head}: the log density is {point.log_density:.7g} in drey and {value:.7g} in {library}"
        if zero := [name for name, x in theirs.items() if not np.isfinite(x)]:
            return f"{text}, because of {self._named(zero)}"
        return f"{text}, and the gradient differs for {self._named(sites)}" if sites else text


def _close(ours: float, theirs: float, relative: float = _RELATIVE) -> bool:
    return bool(np.isfinite(theirs) and abs(ours - theirs) <= _ABSOLUTE + relative * abs(theirs))
