"""Predictions of a PyMC model, by PyMC's own functions."""

from __future__ import annotations

import logging
import re
import threading
import warnings
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, cast

from drey.errors import InputError
from drey.origins import WITHOUT_VALUES, Origin, columns
from drey.origins.blocks import in_blocks
from drey.results.groups import DRAWN, Group

if TYPE_CHECKING:
    import numpy.typing as npt

    from drey.comparison import Reference
    from drey.results.groups import Groups

_changing = threading.RLock()
"""Held while a model has other data than its own."""

_SHAPES = "(an observed variable has as many rows as the data if it has their dims, or a shape: pymc.Normal('y', mu, observed=y, shape=mu.shape))"


@contextmanager
def _said(what: str, advice: str = "") -> Iterator[None]:
    """Turns what PyMC raises, with pages about its operations, into an error of one line."""
    try:
        yield
    except InputError:
        raise
    except Exception as e:  # PyTensor raises what its operations do
        said = str(e).strip().splitlines() or [type(e).__name__]
        raise InputError(f"PyMC can't {what}: {said[0]} {advice}".rstrip()) from e


class PyMC(Origin):
    """A pymc.Model with the data and the labels that it had when it was sampled."""

    draws = frozenset({"predictive", "prior"})

    def __init__(self, model: Any) -> None:
        self._model = model
        self._density: Any = None  # PyMC's graph of it, from write
        self._data = {v.name: v.get_value() for v in model.data_vars if hasattr(v, "get_value")}
        self._coords = {dim: labels for dim, labels in model.coords.items() if labels is not None}

    def write(self, path: str, **options: Any) -> None:
        """Writes the program file that reference is for. The options are those of drey_export.pymc_model."""
        import drey_export

        self._density = drey_export.pymc_model(self._model, path, **options)

    def reference(self, manifest: Mapping[str, Any]) -> Reference | None:
        """Returns the log density as PyMC computes it, for the data that the model has now."""
        from drey_export.reference_pymc import OfPyMC

        return cast("Reference", OfPyMC(self._density, manifest))

    def predict(self, drawn: Groups, data: Any, new_groups: bool, seed: int) -> Group:
        """Returns deterministic values and observations for other data, for each draw of the posterior one."""
        import numpy as np

        known = [*self._data, *(str(dim) for dim in self._model.dim_lengths)]
        given = {name: np.asarray(x) for name, x in columns(data, known, "the model's data and dimensions").items()}
        labels = {name: given.pop(name) for name in list(given) if name not in self._data}
        with self._having(self._resized(given), labels):
            shapes = self._model.eval_rv_shapes()
            new = [rv.name for rv in self._model.free_RVs if shapes[rv.name] != drawn["posterior"].arrays[rv.name].shape[2:]]
            if new and not new_groups:
                raise InputError(f"{', '.join(new)}: {WITHOUT_VALUES}")
            return self._predicted(drawn, seed, new, labels, numbers=self._check_indices(drawn, new, given))

    def _check_indices(self, drawn: Groups, new: list[str], given: Mapping[str, npt.NDArray[Any]]) -> int:
        """Refuses data with an index out of range, by predicting one draw with NumPy: PyTensor's Numba code doesn't check all.

        Returns the numbers in that draw, or 0 if it failed otherwise.
        """
        from drey_export.indices import BadIndex, element_with
        from drey_export.pymc import line_of_index

        try:
            return sum(x.size for x in self._predicted(drawn, 0, new, trial=True).arrays.values())
        except InputError as e:  # any other error is left to the prediction itself
            if found := re.search(r"index (-?\d+) is out of bounds for axis \d+ with size (\d+)", str(e)):
                index, size = map(int, found.groups())
                integers = {name: x for name, x in given.items() if x.dtype.kind in "iu"}
                bad = BadIndex(index, size, element_with(index, integers), line_of_index(self._model, index))
                raise InputError(f"data: {bad}: predict only for groups that the model has") from None
            return 0

    def write_for_calibration(self, path: str, name: str) -> bool:
        """Exports the model again, with the data of the run."""
        import drey_export

        with self._having({}, {}):
            drey_export.pymc_model(self._model, path, name=name, calibration=True)
        return True

    def predictive(self, drawn: Groups, seed: int) -> tuple[Group, Group]:
        """Returns deterministic values and observations for the run's own data, for each draw of the posterior one."""
        with self._having({}, {}):
            return self._predicted(drawn, seed, numbers=self._check_indices(drawn, [], {})).divided(rv.name for rv in self._model.observed_RVs)

    def prior(self, shape: tuple[int, int], seed: int) -> tuple[Group, Group]:
        """Returns so many chains × draws from the prior: of what was not observed, and of what was."""
        import pymc as pm

        with self._having({}, {}), _said("draw from the prior"):
            found = pm.sample_prior_predictive(shape[0] * shape[1], self._model, random_seed=seed, return_inferencedata=False)
            drawn = self._group({name: x.reshape(*shape, *x.shape[1:]) for name, x in found.items()})
            return drawn.divided(rv.name for rv in self._model.observed_RVs)

    def _predicted(
        self, drawn: Groups, seed: int, without: list[str] | None = None, labels: Mapping[str, Any] | None = None, trial: bool = False,
        numbers: int = 0,
    ) -> Group:
        """Returns what the model makes of the draws, but for those of some sites, which it draws anew. A trial runs the first draw in NumPy."""
        import pymc as pm

        from drey.results import labelled

        model = self._model
        latent = {rv.name for rv in model.free_RVs} - set(without or ())
        wanted = [v.name for v in (*model.deterministics, *model.observed_RVs)]

        def block(known: Group, seed: int) -> Group:
            posterior = known._replace(arrays={name: x for name, x in known.arrays.items() if name in latent})
            groups = {"posterior": posterior, "constant_data": drawn["constant_data"]}  # from which PyMC sees what has changed
            trace = labelled.tree({name: labelled.dataset(group, {}) for name, group in groups.items()})
            options: dict[str, Any] = {"random_seed": seed, "progressbar": False, "return_inferencedata": False}
            if trial:
                trace, options["compile_kwargs"] = trace.isel(chain=[0], draw=[0]), {"mode": "FAST_COMPILE"}
            with _said("predict from these data", _SHAPES):
                return self._group(pm.sample_posterior_predictive(trace, model, var_names=wanted, **options), labels)

        return in_blocks(drawn, numbers, seed, block)

    def _group(self, arrays: Mapping[str, npt.NDArray[Any]], labels: Mapping[str, Any] | None = None) -> Group:
        """Returns draws with the dimensions that the model names, and the labels that it, or else somebody, gives these."""
        import numpy as np

        dims: dict[str, list[str]] = {}
        coords: dict[str, Any] = {}
        for name, x in arrays.items():
            named = [*(self._model.named_vars_to_dims.get(name) or ()), *[None] * x.ndim]
            dims[name] = [*DRAWN, *(str(dim or f"{name}_dim_{i}") for i, dim in zip(range(x.ndim - 2), named, strict=False))]
            for dim, n in zip(dims[name][2:], x.shape[2:], strict=True):
                known = (labels or {}).get(dim, self._model.coords.get(dim))
                if known is not None and len(known) == n:
                    coords[dim] = np.asarray(known)
        return Group(dict(arrays), dims, coords, {})

    def _resized(self, given: Mapping[str, npt.NDArray[Any]]) -> dict[str, npt.NDArray[Any]]:
        """Returns the data with some for what was observed, of the number of rows that the others have: their values say nothing then."""
        import numpy as np
        from pytensor.graph.traversal import ancestors

        lengths: dict[Any, int] = {}  # by the dimension's name, or else by how many rows there were
        for name, x in given.items():
            old = self._data[name]
            dims = self._model.named_vars_to_dims.get(name) or [None] * old.ndim
            lengths |= {dim or before: n for dim, before, n in zip(dims, old.shape, x.shape, strict=False)}
        out = dict(given)
        observed = {v.name for v in ancestors([self._model.rvs_to_values[rv] for rv in self._model.observed_RVs])}
        for name in observed & set(self._data) - set(given):
            old = self._data[name]
            dims = self._model.named_vars_to_dims.get(name) or [None] * old.ndim
            out[name] = np.resize(old, [lengths.get(dim or n, n) for dim, n in zip(dims, old.shape, strict=True)])
        return out

    @contextmanager
    def _having(self, data: Mapping[str, Any], labels: Mapping[str, Any]) -> Iterator[None]:
        """Gives the model the data and labels of the run with others in their place, and what it had before in the end."""
        model, log = self._model, logging.getLogger("pymc")
        with _changing:
            level = log.level
            log.setLevel(max(level, logging.WARNING))  # it lists the sites that it draws
            now = {v.name: v.get_value() for v in model.data_vars if hasattr(v, "get_value")}, dict(model.coords)
            try:
                self._set({**self._data, **data}, {**self._coords, **labels})
                yield
            finally:
                log.setLevel(level)
                self._set(*now)

    def _set(self, data: Mapping[str, Any], coords: Mapping[str, Any]) -> None:
        """Gives the model data, and its dimensions labels, or numbers where there are others than before."""
        model = self._model
        for name, x in data.items():
            dims = model.named_vars_to_dims.get(name) or ()
            needed = {}
            for dim, n in zip(dims, x.shape, strict=False):
                if model.coords.get(dim) is not None:
                    known = coords.get(dim)
                    needed[dim] = known if known is not None and len(known) == n else range(n)
            try:
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore")  # that other data of the same rows have to follow, as they do
                    model.set_data(name, x, needed)
            except (TypeError, ValueError) as e:
                raise InputError(f"data: {name}: {e}") from None
