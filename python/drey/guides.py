"""What drey.fit makes of its argument guide, when that is one of NumPyro's instead of a word."""

from __future__ import annotations

from typing import Any

from drey.errors import InputError

_BY_CLASS = {
    "AutoNormal": "normal",
    "AutoDiagonalNormal": "normal",
    "AutoMultivariateNormal": "multivariate",
    "AutoLowRankMultivariateNormal": "low-rank",
    "AutoBatchedMultivariateNormal": "batched-multivariate",
    "AutoBatchedLowRankMultivariateNormal": "batched-low-rank",
    "AutoIAFNormal": "iaf",
    "AutoBNAFNormal": "bnaf",
    "AutoDAIS": "dais",
    "AutoDelta": "delta",
    "AutoLaplaceApproximation": "laplace",
}


def resolve(guide: Any) -> tuple[str | None, Any]:
    """Returns the value of the option guide, and the function to export with the model, or None.

    An autoguide's class stands for drey's guide of that family. An instance is exported like a hand-written guide, so
    that its settings apply, except for a Laplace approximation, whose function is only the mode.
    """
    if guide is None or isinstance(guide, str):
        return guide, None
    if isinstance(guide, type):
        if guide.__module__.startswith("numpyro.") and guide.__name__ in _BY_CLASS:
            return _BY_CLASS[guide.__name__], None
        raise InputError(f"guide: drey has no equivalent of the class {guide.__name__}: pass an instance of it")
    if any(base.__name__ == "AutoLaplaceApproximation" for base in type(guide).__mro__):
        return "laplace", None
    if not callable(guide):
        raise InputError(f'guide: want a word such as "normal", an autoguide or a function, not {type(guide).__name__}')
    return "own", guide
