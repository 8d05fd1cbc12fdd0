"""The observations of a PyMC model as inputs of its programs, so that calibration can replace them.

Ordinarily they are constants, and PyTensor folds them into the log density.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from drey_export import observations


class ObservedInputs:
    """A data column and a symbolic input for each of some observed variables."""

    def __init__(self, model: Any, variables: list[Any]) -> None:
        self._model = model
        self._names = {rv: f"observed_{rv.name}" for rv in variables}
        self.columns = {name: observations.of_variable(model, rv) for rv, name in self._names.items()}
        self.inputs = [self._input(rv) for rv in variables]

    def _input(self, rv: Any) -> Any:
        name = self._names[rv]
        return self._model.rvs_to_values[rv].type.clone(shape=self.columns[name].shape)(name=name)

    @contextmanager
    def in_model(self) -> Iterator[None]:
        """Makes the log densities that the model builds in this context depend on the inputs."""
        values = self._model.rvs_to_values
        before = {rv: values[rv] for rv in self._names}
        try:
            values.update(zip(self._names, self.inputs, strict=True))
            yield
        finally:
            values.update(before)

    def arguments(self, data: Mapping[str, Any]) -> list[Any]:
        """Returns the values of the inputs in a program's data."""
        return [data[x.name].astype(x.dtype) for x in self.inputs]

    def by_site(self, data: Mapping[str, Any]) -> dict[str, Any]:
        """Returns the observations in a program's data, by the names of their variables."""
        return {rv.name: data[name] for rv, name in self._names.items()}
