"""drey's warnings, with a class for each kind of message, so that programs can filter or escalate them.

The kinds of diagnostics are those of internal/text/message/warning.go.
"""

from __future__ import annotations

import os
import sys
import warnings

__all__ = [
    "CoarseSearchWarning",
    "CollinearityWarning", "DataSetWarning", "DivergencesWarning", "DreyWarning", "EBFMIWarning", "ESSWarning",
    "FallbackWarning", "IgnoredOptionWarning", "InterruptedWarning", "LOOWarning", "LogEvidenceWarning",
    "LowAcceptanceWarning", "MultimodalityWarning", "NonFiniteDrawsWarning", "NoteWarning", "PoorAdaptationWarning",
    "PriorDataConflictWarning", "RHatWarning", "SamplingWeightsWarning", "SeparationWarning", "SolverToleranceWarning",
    "StepHalvingWarning", "StuckChainsWarning", "SubsamplingWarning", "TemperingWarning", "TreeDepthWarning",
    "UncheckedModelWarning", "UnexploredTailsWarning", "VariationalAccuracyWarning", "VariationalConvergenceWarning",
    "WarmupDeadlineWarning",
]  # fmt: skip


class DreyWarning(UserWarning):
    """The base class. A kind that only a newer executable has is issued as this."""

    kind: str | None = None


class RHatWarning(DreyWarning):
    """The chains disagree, or there is only one."""

    kind = "r_hat"


class ESSWarning(DreyWarning):
    """The effective sample size is too small."""

    kind = "ess"


class DivergencesWarning(DreyWarning):
    """Some transitions diverged."""

    kind = "divergences"


class StepHalvingWarning(DreyWarning):
    """Step halving points to a narrow region that the draws may miss."""

    kind = "step_halving"


class TreeDepthWarning(DreyWarning):
    """Many trajectories reached the limit on their length."""

    kind = "tree_depth"


class EBFMIWarning(DreyWarning):
    """The chains move slowly between energy levels."""

    kind = "e_bfmi"


class UnexploredTailsWarning(DreyWarning):
    """A tail or a narrow peak has mass that the draws lack."""

    kind = "unexplored_tails"


class LowAcceptanceWarning(DreyWarning):
    """Too few proposals were accepted."""

    kind = "low_acceptance"


class MultimodalityWarning(DreyWarning):
    """The posterior has modes between which the chains don't mix."""

    kind = "multimodality"


class CoarseSearchWarning(DreyWarning):
    """The chains jump between several modes, and the search for others was coarse."""

    kind = "coarse_search"


class StuckChainsWarning(DreyWarning):
    """Some chains never reached the typical set."""

    kind = "stuck_chains"


class PoorAdaptationWarning(DreyWarning):
    """Warmup left an unsuitable step size or mass matrix."""

    kind = "poor_adaptation"


class WarmupDeadlineWarning(DreyWarning):
    """Warmup went on without chains that missed its deadline."""

    kind = "warmup_deadline"


class NonFiniteDrawsWarning(DreyWarning):
    """Some stored values are NaN or infinite."""

    kind = "non_finite_draws"


class SolverToleranceWarning(DreyWarning):
    """Tighter tolerances of a solver would move the estimates."""

    kind = "solver_tolerance"


class SeparationWarning(DreyWarning):
    """A predictor separates the outcomes perfectly."""

    kind = "separation"


class CollinearityWarning(DreyWarning):
    """The data can't tell some coefficients apart."""

    kind = "collinearity"


class PriorDataConflictWarning(DreyWarning):
    """A prior conflicts with the data."""

    kind = "prior_data_conflict"


class SamplingWeightsWarning(DreyWarning):
    """A formula's weights look like sampling weights, but count as observations."""

    kind = "sampling_weights"


class TemperingWarning(DreyWarning):
    """The draws or mode weights of a tempered run are unreliable."""

    kind = "tempering"


class LogEvidenceWarning(DreyWarning):
    """The estimate of the log evidence is unreliable."""

    kind = "log_evidence"


class SubsamplingWarning(DreyWarning):
    """A subsampled or surrogate likelihood is too inaccurate."""

    kind = "subsampling"


class VariationalConvergenceWarning(DreyWarning):
    """The optimiser of a variational fit has not converged."""

    kind = "variational_convergence"


class VariationalAccuracyWarning(DreyWarning):
    """A variational approximation is far from the posterior."""

    kind = "variational_accuracy"


class LOOWarning(DreyWarning):
    """A cross-validation estimate is unreliable."""

    kind = "loo"


class NoteWarning(DreyWarning):
    """Something to know about the model, the data or the run, such as rows that were dropped."""

    kind = "note"


class UncheckedModelWarning(NoteWarning):
    """The export of a Python model could not be compared with the library's own log density."""

    kind = "unchecked_model"


class InterruptedWarning(DreyWarning):
    """Ctrl-C ended the run, and the result has only the draws so far."""

    kind = "interrupted"


class DataSetWarning(DreyWarning):
    """Some fits of `sample_each` have warnings or errors."""

    kind = "data_set"


class IgnoredOptionWarning(DreyWarning):
    """A keyword of `pymc.sample` has no effect in drey."""

    kind = "ignored_option"


class FallbackWarning(DreyWarning):
    """drey refused a model, and PyMC samples it instead."""

    kind = "fallback"


_CLASSES = {category.kind: category for category in DreyWarning.__subclasses__()}

_PACKAGE = os.path.dirname(__file__) + os.sep


def of_kind(kind: str | None) -> type[DreyWarning]:
    """Returns the class for the kind of a message."""
    return _CLASSES.get(kind, DreyWarning)


def warn(category: type[DreyWarning], text: str) -> None:
    """Issues a warning at the line that called drey.

    warnings.warn shows a text once for each line, which would leave the second fit of a loop without its warning.
    """
    frame = sys._getframe(1)
    while frame.f_back is not None and frame.f_code.co_filename.startswith(_PACKAGE):
        frame = frame.f_back
    module = frame.f_globals.get("__name__", "<string>")
    warnings.warn_explicit(text, category, frame.f_code.co_filename, frame.f_lineno, module, registry=None)
