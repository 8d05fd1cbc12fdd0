"""Keeps the last few exports, so that another fit of the same model only replaces the data in its program file.

A stale export would be a wrong answer, so no object's identity is trusted. A model is recognised by a fingerprint of
what it computes now (numpyro_fingerprint.py, pymc_fingerprint.py). Whatever is in doubt is exported again.
docs/adr/0087 gives the reasons.
"""

from __future__ import annotations

import copy
import functools
import hashlib
import threading
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import jax
import numpy as np

from drey_export import file, indices, sampled_indices, signs, widening
from drey_export.lowering import Programs, needed_by

# An export that is kept holds a copy of its data. With more data than this, sampling takes far longer than exporting.
_MOST_BYTES = 32 << 20
_MOST_KEPT = 4

Fingerprint = Callable[[tuple[str, ...]], Any]
"""Maps the names of the data that the programs take as inputs to a value that describes all else, or to None."""


@dataclass(frozen=True)
class Export:
    """The arguments of file.write. fixed names inputs whose values the export has also used in some other way."""

    manifest: Mapping[str, Any]
    lowered: Mapping[str, Any]
    programs: Programs
    dims: Mapping[str, Sequence[str]] = field(default_factory=dict)
    constant: Collection[str] = ()
    fixed: Collection[str] = ()

    def write(self, path: str) -> None:
        """Writes the program file."""
        file.write(path, self.manifest, self.lowered, self.programs.data, self.programs.given, self.dims, self.constant)

    def with_data(self, columns: Mapping[str, Any]) -> Export:
        """Returns the export with other values of some data."""
        programs = copy.copy(self.programs)
        programs.data = {**programs.data, **columns}
        return replace(self, programs=programs)


def digest(x: Any) -> bytes:
    """Returns a hash of an array of numbers, with its type and shape."""
    x = np.asarray(x)
    if x.dtype.hasobject:
        raise TypeError("an array of objects has no digest")
    return hashlib.sha256(f"{x.dtype.str}{x.dtype.type}{x.shape}".encode() + x.tobytes()).digest()


class Lookup:
    """One call's use of the cache.

    key describes the model and the options as far as that is cheap, and None turns the cache off. columns has the
    present values of the model's named data.
    """

    def __init__(self, key: Any, columns: Mapping[str, Any], fingerprint: Fingerprint) -> None:
        usable = key is not None and _size(columns) <= _MOST_BYTES
        self._columns, self._fingerprint = columns, functools.cache(fingerprint)
        self._digests = {name: digest(x) for name, x in columns.items()} if usable else {}
        types = [(name, x.dtype, x.shape) for name, x in columns.items()]
        self._key = (key, types, repr(sorted(jax.config.values.items()))) if usable else None

    def find(self) -> Export | None:
        """Returns an earlier export of the model with the present data, or None."""
        for kept in reversed(list(_kept)):
            if kept.key != self._key:
                continue
            changed = {name for name, x in self._digests.items() if x != kept.digests[name]}
            if changed <= kept.variable and kept.fingerprint == self._fingerprint(tuple(kept.export.programs.given)):
                export = kept.export.with_data({name: self._columns[name] for name in changed})
                if not changed or changed.isdisjoint(kept.indexing) or _has_valid_indices(export):
                    _remember(kept)
                    return export
        return None

    def keep(self, export: Export) -> None:
        """Keeps a new export for later calls."""
        if self._key is None or _size(export.programs.data) > _MOST_BYTES:
            return
        if (fingerprint := self._fingerprint(tuple(export.programs.given))) is not None:
            copies = {name: x.copy() for name, x in export.programs.data.items()}  # the user may edit the arrays
            _remember(_Kept(self._key, fingerprint, self._digests, export.with_data(copies)))


@dataclass(eq=False)
class _Kept:
    key: Any
    fingerprint: Any
    digests: Mapping[str, bytes]
    export: Export

    @functools.cached_property
    def variable(self) -> set[str]:
        """The data that may change.

        None may if the export has evaluated the model to decide something: how to treat its discrete sites, what to
        note about it, or whether the signs of eigenvectors matter.
        """
        manifest, programs = self.export.manifest, self.export.programs
        discrete = manifest.get("summed_out") or any(site.get("drawn") for site in manifest["sites"])
        if discrete or manifest.get("notes") or signs.decompositions(programs.applied("log_density")[0].jaxpr):
            return set()
        return set(programs.given).difference(self.export.fixed)

    @functools.cached_property
    def indexing(self) -> set[str]:
        """The inputs that indices are computed from."""
        programs, names = self.export.programs, set[str]()
        for program in ("log_density", "constrain"):
            closed, (_, *data) = programs.applied(program)
            if not any(map(indices.checked_axes, indices.equations(closed.jaxpr))):
                continue
            position = np.zeros(closed.in_avals[0].shape, closed.in_avals[0].dtype)
            with _precision(self.export):
                extremes = indices.trace_extremes(closed, [position, *data])[0].jaxpr
            for i in range(len(extremes.outvars)):
                used = needed_by(extremes, i)[1][len(closed.consts) + 1 :]
                names.update(name for name, is_used in zip(sorted(programs.given), used, strict=True) if is_used)
        return names


_kept: list[_Kept] = []  # the most recently used last
_lock = threading.Lock()


def _remember(kept: _Kept) -> None:
    with _lock:
        _kept[:] = [*(other for other in _kept if other is not kept), kept][-_MOST_KEPT:]


def _size(columns: Mapping[str, Any]) -> int:
    return sum(x.nbytes for x in columns.values())


def _precision(export: Export) -> Any:
    return widening.x64(export.manifest["float"] == "f64")


def _has_valid_indices(export: Export) -> bool:
    """Repeats the checks of indices. If one fails, a new export reports it."""
    with _precision(export):
        bad = indices.of_programs(export.programs)
        return not (bad or sampled_indices.notes(export.programs, export.manifest["sites"], updates=True))
