"""The sites that extra_fields=("~z.SITE",) keeps a run from storing."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

from drey import warnings
from drey.numpyro import targets, tuning

_PREFIX = "~z."


def options(
    target: targets.Target, fields: Sequence[str], given: Mapping[str, Any], postprocessed: bool
) -> dict[str, Any]:
    """Returns the options to replace, so that a run with the given ones stores no site that the fields remove.

    As in NumPyro, a name that is no site is ignored.
    """
    if not isinstance(target, targets.Model):  # a potential energy has one site for its whole argument
        return {}
    sites = [site for site in target.manifest["sites"] if site["kind"] != "observed"]
    saved, excluded = _names(given.get("save")), _names(given.get("exclude"))
    sizes = {site["name"]: math.prod(site["shape"]) for site in sites}
    stored = [name for name, size in sizes.items() if size and name not in excluded and (not saved or name in saved)]
    removed = [name for name in stored if _PREFIX + name in fields]
    if reason := _why_latent_sites_stay(fields, given, postprocessed):
        unwanted = [name for name in removed if name in target.latent and f"z.{name}" not in fields]
        if unwanted:
            warnings.warn(warnings.NoteWarning, f"extra_fields: the run stores {unwanted[0]!r} after all: {reason}")
        removed = [name for name in removed if name not in target.latent]
    if removed and removed == stored:  # a run needs one site
        removed.remove(min(removed, key=sizes.__getitem__))
    if not removed:
        return {}
    return {"save": [name for name in saved if name not in removed] or None, "exclude": [*excluded, *removed]}


def _why_latent_sites_stay(fields: Sequence[str], given: Mapping[str, Any], postprocessed: bool) -> str:
    """Returns what needs the draws of all latent sites, or ''. The support of one may depend on any other."""
    if postprocessed:
        return "postprocess_fn needs all latent sites"
    if any(field.startswith("z.") for field in fields):
        return "unconstrained values, z.SITE, are computed from all latent sites"
    if given.get("kernel") not in (None, "auto", *tuning.CONTINUABLE) or given.get("transport"):
        return "with this sampler, last_state is made from the draws of all latent sites"
    return ""


def _names(option: Any) -> list[str]:
    """Returns the sites of the option save or exclude."""
    return option.split(",") if isinstance(option, str) else list(option or ())
