"""Which data of a PyMC model belong to ArviZ's constant_data group."""

from __future__ import annotations

from typing import Any


def of_pymc(model: Any) -> dict[str, Any]:
    """Returns the data that PyMC calls constant, and observed data on whose values the model also depends.

    PyMC 6.5 leaves the latter out, but state space models read their series from constant_data to forecast.
    """
    from pymc.backends.arviz import find_constants
    from pytensor.graph.traversal import walk

    def operands(variable: Any) -> list[Any]:
        return (
            variable.owner.inputs if variable.owner and not type(variable.owner.op).__name__.startswith("Shape") else []
        )

    used = set(walk([*model.basic_RVs, *model.deterministics, *model.potentials], operands))
    also = {v.name: v.get_value() if hasattr(v, "get_value") else v.data for v in model.data_vars if v in used}
    return {**also, **find_constants(model)}
