"""Models of bambi: PyMC's, with the intercept that bambi means."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, cast

from drey.errors import InputError
from drey.origins import Origin
from drey.origins.blocks import in_blocks
from drey.results.groups import DRAWN, Group

if TYPE_CHECKING:
    from drey.comparison import Reference
    from drey.results.groups import Groups


def write(model: Any, path: str, name: str, calibration: bool = False) -> Origin:
    """Writes the program file of a bambi.Model; returns what predicts with it.

    Its PyMC model has the intercept where all covariates have their means. The file stores that where they are 0, as Model.fit does.
    """
    import drey_export

    if not model.built:
        model.build()
    pymc = model.backend.model
    shifts = {}
    for component in model.backend.distributional_components.values():
        if component.design_matrix_without_intercept is not None:  # which is there if it was centred
            intercept = pymc[_name(component.component.intercept_term)]
            shifts[intercept.name] = -_at_means(pymc, component, intercept.ndim)
    rows = model.family.likelihood.params  # values for each row, which bambi computes when they are wanted
    density = drey_export.pymc_model(pymc, path, name=name, shifts=shifts, without=rows, calibration=calibration)
    return Bambi(model, density)


def _name(term: Any) -> str:
    return str(term.alias or term.name)


def _at_means(pymc: Any, component: Any, ndim: int) -> Any:
    """Returns what the covariates of a component add where they have their means; ndim is how many dimensions the response has."""
    from pytensor import tensor

    slopes = [pymc[_name(term)] for term in component.component.common_terms.values()]
    each = [slope if slope.ndim > ndim else slope[None] for slope in slopes]
    return tensor.dot(component.design_matrix_without_intercept.mean(0), tensor.concatenate(each, axis=0))


class Bambi(Origin):
    """A bambi.Model. density is what the export of its PyMC model returned."""

    draws = frozenset({"predictive"})

    def __init__(self, model: Any, density: Any) -> None:
        self._model, self._density = model, density

    def reference(self, manifest: Mapping[str, Any]) -> Reference | None:
        """Returns the log density as PyMC computes it, for the data that the model has now."""
        from drey_export.reference_pymc import OfPyMC

        return cast("Reference", OfPyMC(self._density, manifest))

    def predict(self, drawn: Groups, data: Any, new_groups: bool, seed: int) -> Group:
        """Returns the parameters of each row, and observations, for other data and each draw of the posterior one."""
        import pandas as pd

        data = data.to_pandas() if hasattr(data, "to_pandas") else data  # of polars or PyArrow
        data = data if data is None or isinstance(data, pd.DataFrame) else pd.DataFrame(data)
        if new_groups:  # bambi draws their effects from those of all draws
            return self._predicted(drawn["posterior"], data, {"sample_new_groups": True}, seed)
        rows = len(self._model.data if data is None else data)
        return in_blocks(drawn, 2 * rows, seed, lambda some, seed: self._predicted(some, data, {}, seed))

    def _predicted(self, posterior: Group, data: Any, options: Mapping[str, Any], seed: int) -> Group:
        from drey.results import labelled

        trace = labelled.tree({"posterior": labelled.dataset(posterior, {})})
        try:
            found = self._model.predict(trace, kind="response", data=data, inplace=False, random_seed=seed, **options)
        except (KeyError, ValueError) as e:
            raise InputError(f"bambi can't predict from these data: {e}") from e
        arrays = {**found["posterior"].data_vars, **found["posterior_predictive"].data_vars}
        wanted = {name: x.transpose(*DRAWN, ...) for name, x in arrays.items() if name not in posterior.arrays}
        dims = {name: [str(dim) for dim in x.dims] for name, x in wanted.items()}
        coords = {str(dim): labels.values for x in wanted.values() for dim, labels in x.coords.items() if dim not in DRAWN}
        return Group({name: x.values for name, x in wanted.items()}, dims, coords, {})

    def write_for_calibration(self, path: str, name: str) -> bool:
        """Exports the model again."""
        write(self._model, path, name, calibration=True)
        return True

    def predictive(self, drawn: Groups, seed: int) -> tuple[Group, Group]:
        """Returns the parameters of each row, and observations, for the run's own data and each draw of the posterior one."""
        return self.predict(drawn, None, False, seed).divided(drawn["observed_data"].arrays)
