"""Compares the executable's log density and gradient at some points with those of the model's own library.

Most points agree at once with the library's quick evaluation. One that does not gets a second, careful evaluation,
which tells rounding from a real difference. docs/adr/0085 gives the reasons.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple, Protocol

import numpy as np

from drey import warnings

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


class Point(NamedTuple):
    """What the executable computes at a position."""

    position: Any
    log_density: float
    gradient: Any
    params: dict[str, Any]
    sites: dict[str, float]

    def is_usable(self) -> bool:
        """Reports whether a chain could move to this point."""
        return bool(np.isfinite(self.log_density) and np.isfinite(self.gradient).all())


# Differences of log densities: 0.001 changes a probability by 0.1 %. The relative part is 100 roundings of float32.
_ABSOLUTE, _RELATIVE = 1e-3, 1e-5
# Differences of derivatives, relative to 1 + the derivative. _RELATIVE of the largest one is added, for cancellation.
_OF_DERIVATIVE = 1e-3
# The relative difference allowed where the library contradicts its own gradient, because it has lost its digits.
_UNRELIABLE = 0.05
# The relative difference that counts if the careful evaluation fails: 10,000 roundings of float32.
_UNEXPLAINED = 1e-3
# A point this far below the best one has no posterior mass, so it may underflow in one library and not in the other.
_NEGLIGIBLE = 30.0
_UNDERFLOW = math.log(np.finfo(float).tiny)

# No further pair of points is begun after this much CPU time: PyTensor's Python backend is slow in long loops.
_SECONDS = 1.0


class Comparison:
    """The executable's results at some points, against a reference."""

    def __init__(
        self, reference: Reference, manifest: Mapping[str, Any], points: Sequence[Point], posterior: bool, solver: bool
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
        self._best = max((p.log_density for p in points if p.is_usable()), default=-math.inf)
        self.confirmed = False
        """Whether both are finite and equal at some point. That both reject a point shows little."""

    def first_difference(self) -> int | None:
        """Returns the index of the first point with a difference that rounding does not explain."""
        spent, rounding = 0.0, 0.0
        for i, point in enumerate(self._points):
            if spent > _SECONDS and i % 2 == 0 and self.confirmed:
                break
            began = time.process_time()
            value, gradient = self._reference.quick(point.position, point.params)
            spent += time.process_time() - began
            if self._agrees(point, value, gradient):
                self.confirmed |= point.is_usable()
                continue
            try:
                careful = self._reference.careful(point.position, point.params)
            except Exception:  # whatever the library raises: a difference that was seen must not end as a warning
                both_finite = np.isfinite([point.log_density, value]).all()
                if self._reference.single and both_finite and not _close(point.log_density, value, _UNEXPLAINED):
                    return i
                raise
            if self._differs(point, *careful):
                return i
            self.confirmed |= point.is_usable() and _close(point.log_density, careful[0], _UNRELIABLE)
            if i % 2 == 0 and np.isfinite(value) and not _close(point.log_density, value):  # the odd ones are no draws
                rounding = max(rounding, abs(point.log_density - value))
        if self._posterior and self._reference.single and rounding > 1:
            warnings.warn(
                warnings.NoteWarning,
                f"in float32, {self._reference.library}'s log density is off by {rounding:.3g} at a draw. drey sampled "
                "in float64; call numpyro.enable_x64() first if you use the draws with the model",
            )
        return None

    def _agrees(self, point: Point, value: float, gradient: Any) -> bool:
        """Reports whether a quick evaluation settles the matter."""
        if not np.isfinite(value):
            return not np.isfinite(point.log_density)
        if gradient is None and self._continuous.any():  # finite differences need the careful one's digits
            return False
        if gradient is not None and not np.isfinite(gradient).all():  # rewrites or float64 may make it finite
            return False
        return _close(point.log_density, value) and not self._wrong_derivatives(point, gradient).any()

    def _differs(self, point: Point, value: float, gradient: Any) -> bool:
        """Reports whether the results of the careful evaluation contradict drey's."""
        if not np.isfinite(value):
            return bool(np.isfinite(point.log_density)) and self._matters(point.log_density)
        if not np.isfinite(point.log_density):
            return self._matters(value) and not (point.log_density == -math.inf and self._reference.rejects_more())
        if gradient is None and _close(point.log_density, value):
            return self._has_wrong_slope(point, value)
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

    def _wrong_derivatives(self, point: Point, gradient: Any, of_largest: float = _RELATIVE) -> Any:
        """Returns which elements of drey's gradient differ from the finite ones of the library's."""
        if gradient is None:
            return np.zeros_like(self._continuous)
        compared = self._continuous & np.isfinite(gradient)
        size = np.abs(np.where(compared, gradient, 0))
        with np.errstate(invalid="ignore", over="ignore"):
            error = np.abs(point.gradient - gradient)
        return compared & ~(error <= _OF_DERIVATIVE * (1 + size) + of_largest * size.max())

    def _is_smooth(self, point: Point) -> bool:
        """Reports whether the library's gradient predicts its own log density nearby.

        It does not where digits are lost, as in a nearly singular covariance matrix or log(1 - cdf) far in the tail.
        Two correct implementations differ there.
        """
        value, gradient = self._reference.careful(point.position, point.params)
        step, rise, is_linear = self._central_difference(point, value)
        if gradient is None or not np.isfinite(gradient).all():
            return is_linear
        return bool(abs(rise - gradient @ step) <= 1e-4 * np.linalg.norm(gradient * step) + _noise(value))

    def _has_wrong_slope(self, point: Point, value: float) -> bool:
        """Tests drey's gradient along one direction, for a model that the library can't differentiate."""
        if not np.isfinite(point.gradient[self._continuous]).all():
            return self._matters(value)
        step, rise, is_linear = self._central_difference(point, value)
        terms = (point.gradient * step)[self._continuous]
        return is_linear and bool(abs(rise - terms.sum()) > _UNRELIABLE * np.linalg.norm(terms) + _noise(value))

    def _central_difference(self, point: Point, value: float) -> tuple[Any, float, bool]:
        """Returns a small step, the change of the library's log density over it, and whether that change is linear."""
        signs = np.random.default_rng(0).choice([-1.0, 1.0], len(point.position))
        step = 1e-7 * signs * (1 + np.abs(point.position)) * self._continuous
        up, down = (self._reference.careful(point.position + s, point.params)[0] for s in (step, -step))
        is_linear = math.isfinite(up - down) and abs(up + down - 2 * value) <= 1e-3 * abs(up - down) + _noise(value)
        return step, (up - down) / 2, is_linear

    def _named(self, sites: Sequence[str]) -> str:
        places = [(site, self._reference.place(site)) for site in sites[:3]]
        named = ", ".join(f"{site!r} ({place})" if place else repr(site) for site, place in places)
        return named + (f" and {len(sites) - 3} more" if len(sites) > 3 else "")

    def describe(self, point: Point) -> str:
        """Says what differs at a point that has the sites' log densities."""
        library = self._reference.library
        value, gradient = self._reference.careful(point.position, point.params)
        wrong = self._wrong_derivatives(point, gradient if np.isfinite(value) else None)
        sites = [name for name, part in self._parts.items() if wrong[part].any()]
        if _close(point.log_density, value) and gradient is None:
            return f"the gradient in drey contradicts finite differences of the log density in {library}"
        if _close(point.log_density, value):
            i = int(np.argmax(wrong))
            numbers = f"{point.gradient[i]:.7g} in drey and {gradient[i]:.7g} in {library}"
            return f"the gradient differs for {self._named(sites)}, where a derivative is {numbers}"
        theirs = self._reference.by_site(point.position, point.params)
        ours = {name: x for name, x in point.sites.items() if name in theirs}
        if terms := [k for k, x in ours.items() if np.isfinite([x, theirs[k]]).any() and not _close(x, theirs[k])]:
            numbers = f"{ours[terms[0]]:.7g} in drey and {theirs[terms[0]]:.7g} in {library}"
            return f"the log density of {self._named(terms[:1])} is {numbers}"
        text = f"the log density is {point.log_density:.7g} in drey and {value:.7g} in {library}"
        if zero := [name for name, x in theirs.items() if not np.isfinite(x)]:
            return f"{text}, because of {self._named(zero)}"
        return f"{text}, and the gradient differs for {self._named(sites)}" if sites else text


def _noise(value: float) -> float:
    """Returns the rounding error of a log density in float64."""
    return 1e-13 * (1 + abs(value))


def _close(ours: float, theirs: float, relative: float = _RELATIVE) -> bool:
    return bool(np.isfinite(theirs) and abs(ours - theirs) <= _ABSOLUTE + relative * abs(theirs))
