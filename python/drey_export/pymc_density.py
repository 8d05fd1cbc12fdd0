"""The graph of a PyMC model's log density, built once for the fingerprint, the export and the check of one fit.

Building it calls the user's functions, such as the logp of a CustomDist, so a later fit must build its own.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any


class Density:
    """What Model.logp returns now, with Jacobians."""

    def __init__(self, model: Any) -> None:
        self.model = model

    @functools.cached_property
    def terms(self) -> list[Any]:
        """The elementwise log density of each variable and potential. Callers must not change this graph."""
        return list(self.model.logp(sum=False))

    def total(self) -> Any:
        """Returns the sum of the terms."""
        import pytensor.tensor as pt
        from pytensor.tensor.type import TensorType

        tensors = [x if isinstance(x.type, TensorType) else x.values for x in self.terms]  # others are of pymc.dims
        return functools.reduce(pt.add, (x.sum() for x in tensors))

    def copies(self, variables: Sequence[Any]) -> list[Any]:
        """Returns a copy of the terms of some variables, so that no bug in the export can reach its reference."""
        from pytensor.graph.replace import clone_replace

        terms = dict(zip([*self.model.basic_RVs, *self.model.potentials], self.terms, strict=True))
        return list(clone_replace([terms[v] for v in variables]))
