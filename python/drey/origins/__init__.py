"""Models in Python that draws were made from: they predict with the functions that NumPyro and PyMC have for that."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, cast

from drey.errors import InputError

if TYPE_CHECKING:
    from drey.comparison import Reference
    from drey.results.groups import Group, Groups

WITHOUT_VALUES = "the run has no values for these data, which want others: new_groups=True draws them from the model"
"""What is said of sites whose shapes depend on the data."""


class Origin:
    """A model as it was when its draws were made."""

    draws: frozenset[str] = frozenset()
    """Which of predictive and prior it can draw where the model's program file can't."""
    cluster_flags: Sequence[str] = ()
    """How the executable reaches the cluster that has a fitted guide's checkpoint."""

    def predict(self, drawn: Groups, data: Any, new_groups: bool, seed: int) -> Group:
        """Returns deterministic values and observations for other data, for each draw of the posterior one."""
        raise InputError("a log density says nothing of observations: compute predictions from the draws")

    def reference(self, manifest: Mapping[str, Any]) -> Reference | None:
        """Returns the model's log density in its own library, laid out as in a program file's manifest; None for a black box."""
        return None

    def param(self, name: str, stored: Any) -> Any:
        """Returns a fitted parameter as the model declares it, given the array of its site."""
        return stored

    def guide_params(self, points: Mapping[str, int], read: Callable[[], Sequence[Any]]) -> dict[str, Any]:
        """Returns the fitted parameters of a guide that are no sites.

        points has the unconstrained sizes of the sites with a point estimate, and read returns the vector that
        the fit optimised, for each Stein particle.
        """
        return {}

    def fixed_params(self) -> list[str]:
        """Returns the names of the values that stay as they are unless a fit optimises them."""
        return []

    def write_for_calibration(self, path: str, name: str) -> bool:
        """Writes a program file whose observations can be replaced, if those of the run's own file can't."""
        return False

    def predictive(self, drawn: Groups, seed: int) -> tuple[Group, Group]:
        """Returns deterministic values and observations for the run's own data, for each draw of the posterior one."""
        raise NotImplementedError

    def prior(self, shape: tuple[int, int], seed: int) -> tuple[Group, Group]:
        """Returns so many chains × draws from the prior: of what was not observed, and of what was."""
        raise NotImplementedError


class Function(Origin):
    """A drey.LogDensity with its data."""

    def __init__(self, density: Any, data: Mapping[str, Any]) -> None:
        self._density, self._data = density, dict(data)

    def reference(self, manifest: Mapping[str, Any]) -> Reference | None:
        """Returns the log density as JAX computes it."""
        from drey_export.reference import OfFunction

        return cast("Reference", OfFunction(self._density, self._data, manifest))


def columns(data: Any, known: list[str], what: str) -> dict[str, Any]:
    """Returns the data by name: all of a dict, of which each must be known, and those known of a table."""
    table = getattr(data, "column_names", getattr(data, "columns", None))  # of PyArrow; of pandas and polars
    if table is None and not isinstance(data, Mapping):
        raise InputError(f"data: want a dict or a table of {what} ({', '.join(known)}), not {type(data).__name__}")
    names = [str(name) for name in (data if table is None else table)]
    unknown = [name for name in names if name not in known]
    if unknown and (table is None or len(unknown) == len(names)):
        raise InputError(f"data: {', '.join(map(repr, unknown))} is none of {what} ({', '.join(known) or 'it has none'})")
    return {name: data[name] if table is None else data[name].to_numpy() for name in names if name in known}
