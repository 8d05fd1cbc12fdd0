"""Cross-validation, model comparison and simulation-based calibration: the analyses that refit a model."""

from __future__ import annotations

import json
import os
import re
import tempfile
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from drey import files, flags, tables
from drey.errors import InputError, briefly
from drey.results import frames
from drey.results.analysis import Look, _names
from drey.results.commands import Commands
from drey.results.figures import Plot
from drey.warnings import LOOWarning, warn

if TYPE_CHECKING:
    from pandas import DataFrame

    from drey.origins import Origin
    from drey.results.posterior import Posterior

_CALIBRATION_SETTINGS = ("chains", "draws", "thin", "target_accept", "max_tree_depth")
"""What a model that is exported again for calibration keeps of its run's settings."""


@dataclass(frozen=True, eq=False, repr=False)
class CrossValidation:
    """A cross-validation estimate of a model's predictive accuracy.

    Attributes:
        method: `"loo"`, `"kfold"` or `"lfo"` (leave-future-out).
        elpd: The expected log predictive density of all predicted observations. Larger is better.
        se: Its standard error.
        p: The effective number of parameters.
        refits: The number of refits behind the estimate.
        warnings: The reasons to distrust the estimate, if any.
        pointwise: A row for each predicted observation, with its `elpd`, and its `fold` or its `pareto_k` and `refit`.
    """

    method: str
    elpd: float
    se: float
    p: float
    refits: int
    warnings: list[str]
    pointwise: DataFrame

    def __repr__(self) -> str:
        totals = f"elpd_{self.method} {self.elpd:.2f} (se {self.se:.2f}), p_{self.method} {self.p:.2f}"
        return "\n".join([f"{totals}: {len(self.pointwise)} observations, {self.refits} refits", *self.warnings])


@dataclass(frozen=True, eq=False, repr=False)
class Calibration:
    """The result of simulation-based calibration.

    Attributes:
        passed: No parameter has a `problem`, and at most a tenth of the simulations failed.
        verdict: The conclusion in words.
        warnings: How many fits failed, did not converge or had divergences, if any did.
        table: A row for each parameter, with `p_value`, `problem`, `coverage`, `z_score`, `contraction`, `rmse` and
            `rank_counts`. `attrs` has the other keys of `drey calibrate --json`.
        plot: The rank ECDFs and the recovery of the parameters with the smallest p-values.
    """

    passed: bool
    verdict: str
    warnings: list[str]
    table: DataFrame
    plot: Plot

    def __repr__(self) -> str:
        return "\n".join([repr(self.table.drop(columns="rank_counts").round(3)), "", self.verdict, *self.warnings])


class _Refits:
    """The analyses of a `Posterior` that refit its model, with the settings of its run."""

    if TYPE_CHECKING:
        _origin: Origin | None

        @property
        def run(self) -> Mapping[str, Any]: ...

        def _run_directory(self) -> str: ...

        def _call(self, task: str, command: str, directory: str | None = None, /, **options: Any) -> str: ...

    @briefly
    def loo(
        self, *, refit: bool = False, subsample: int | None = None, site: str | None = None, cluster: str | None = None
    ) -> CrossValidation:
        """Estimates leave-one-out cross-validation by Pareto-smoothed importance sampling (PSIS-LOO).

        Args:
            refit: Refit the model without each observation whose Pareto k is too high, like `reloo` in brms.
            subsample: Estimate from this many random rows. By default all, unless the table was streamed.
            site: The observed site to predict. By default the only one.
            cluster: The name or URL of a cluster for the refits. By default they use this machine's cores.
        """
        return self._cross_validate("loo", refit=refit, subsample=subsample, site=site, cluster=cluster)

    @briefly
    def kfold(
        self,
        folds: int | None = None,
        *,
        by: str | None = None,
        time: str | None = None,
        initial: int | None = None,
        data: Any = None,
        seed: int = 0,
        site: str | None = None,
        cluster: str | None = None,
    ) -> CrossValidation:
        """Cross-validates by refitting the model without each fold: K-fold, by group or leave-future-out.

        Args:
            folds: The number of folds. By default 10, or one for each group or time point.
            by: A column whose groups are held out whole.
            time: A column of times. Each fold is predicted from the earlier ones. `"row"` means the order of the rows.
            initial: The number of time points before the first prediction. By default half of them.
            data: A data frame, a dict or a file with the column `by` or `time`, if the model does not read it.
            seed: The seed of the random folds.
            site: As for `loo`.
            cluster: As for `loo`.
        """
        options = {"folds": folds, "by": by, "time": time, "initial": initial, "seed": seed}
        columns = _columns(data, by or time, [self])
        return self._cross_validate("kfold", data=columns, site=site, cluster=cluster, **options)

    @briefly
    def calibrate(
        self,
        simulations: int = 200,
        *,
        generator: Posterior | None = None,
        sites: str | Iterable[str] | None = None,
        prob: float = 0.9,
        seed: int | None = None,
        look: Look = "light",
        cluster: str | None = None,
    ) -> Calibration:
        """Checks the model and its sampler by simulation-based calibration (SBC), and measures parameter recovery.

        It fits the model to data simulated from the prior, with the predictors of this run.

        Args:
            simulations: The number of data sets to simulate and fit.
            generator: The posterior of another model, which then simulates the parameters and the data. Its draws are
                not used.
            sites: The sites to rank. By default all parameters.
            prob: The probability of the intervals whose coverage is reported.
            seed: By default that of the run.
            look: The colour scheme of the plot.
            cluster: As for `loo`.
        """
        pd = frames.pandas()
        other = None if generator is None else _directory(generator, "generator")
        options: dict[str, Any] = {"simulations": simulations, "generator": other, "sites": _names(sites)}
        options |= {"prob": prob, "seed": seed}
        with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
            svg, png = Path(scratch, "plot.svg"), Path(scratch, "plot.png")  # to plot later would repeat the fits
            options |= {"json": True, "to": [svg, png], "look": look, "cluster": cluster}
            program = os.path.join(scratch, "model.drey")
            exported = self._origin is not None and self._origin.write_for_calibration(program, self.run["model"])
            if exported:
                options |= {name: self.run["settings"].get(name) for name in _CALIBRATION_SETTINGS}
                options["seed"] = self.run["seed"] if seed is None else seed
            output = self._call("fitting simulated data", "calibrate", program if exported else None, **options)
            plot = _stored_plot(svg.read_text(encoding="utf-8"), png.read_bytes())
        result = json.loads(output)
        columns = ["label", "p_value", "problem", "coverage", "z_score", "contraction", "rmse", "rank_counts"]
        rows = [{"problem": "", **row} for row in result.pop("parameters") or ()]
        table = pd.DataFrame(rows, columns=columns).set_index("label").rename_axis("parameter")
        table.attrs.update(result)
        warnings = _fit_warnings(result["unconverged"], result["divergent"], simulations - result["failed"])
        if result["failed"]:
            warnings.append(f"{result['failed']} simulations failed. The first error: {result['first_error']}")
        return Calibration(result["passed"], result["verdict"], warnings, table, plot)

    def _cross_validate(self, command: str, **options: Any) -> CrossValidation:
        pd = frames.pandas()
        result = _without_suffix(json.loads(self._call("cross-validating", command, json=True, **options)))
        method, refits = result.get("method", "loo"), result.get("refits", 0)
        rows = [{"refit": False, **_without_suffix(row)} for row in result["rows"]]
        names = pd.Index([row.get("label", row["name"]) for row in rows], name="observation")
        pointwise = pd.DataFrame(rows, names, ["elpd", "pareto_k", "refit"] if method == "loo" else ["elpd", "fold"])
        elpd, se, p = (float("nan" if result[key] is None else result[key]) for key in ("elpd", "se", "p"))
        problems = _warnings(result)
        for text in problems:
            warn(LOOWarning, text)
        return CrossValidation(method, elpd, se, p, refits, problems, pointwise)


@briefly
def compare(
    posteriors: Mapping[str, Posterior],
    *,
    refit: bool = False,
    subsample: int | None = None,
    folds: int | None = None,
    by: str | None = None,
    time: str | None = None,
    initial: int | None = None,
    data: Any = None,
    seed: int = 0,
    site: str | Iterable[str] | None = None,
    cluster: str | None = None,
) -> DataFrame:
    """Compares models of the same observations by cross-validation.

    It uses `Posterior.loo`, or `Posterior.kfold` if `folds`, `by` or `time` is given, and has their arguments.
    All models get the same folds.

    Args:
        posteriors: At least two posteriors, by name.
        site: The observed site to predict: one for all models, or one for each.

    Returns:
        A row for each model, the best first, with `elpd`, `se`, `p`, `elpd_diff`, `dse`, the stacking `weight`, and
        the `warnings` about its estimate.
    """
    pd = frames.pandas()
    if not isinstance(posteriors, Mapping) or len(posteriors) < 2:
        raise InputError('compare needs a dict of at least two posteriors, such as {"a": a, "b": b}')
    names = {_directory(post, name): name for name, post in posteriors.items()}
    if len(names) < len(posteriors):
        raise InputError("compare: two of the posteriors are the same run")
    *others, last = names
    options = {"refit": refit, "folds": folds, "by": by, "time": time, "initial": initial, "seed": seed}
    options |= {"subsample": subsample, "data": _columns(data, by or time, posteriors.values()), "json": True}
    with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
        arguments = flags.arguments({**options, "site": _names(site), "cluster": cluster}, scratch, "compare")
        try:
            output = Commands(last, set()).run("cross-validating", "compare", *arguments, *others, scratch=scratch)
        except InputError as e:  # the caller knows the runs by name, not by their temporary directories
            for directory in sorted(names, key=len, reverse=True):
                if Path(directory).is_absolute():
                    e.args = (str(e).replace(directory, str(names[directory])),)
            raise
    rows = [{**_without_suffix(row), "warnings": " ".join(_warnings(row))} for row in json.loads(output)["models"]]
    index = pd.Index([names[row["run"]] for row in rows], name="model")
    for name, row in zip(index, rows, strict=True):
        if row["warnings"]:
            warn(LOOWarning, f"{name}: {row['warnings']}")
    return pd.DataFrame(rows, index, ["elpd", "se", "p", "elpd_diff", "dse", "weight", "warnings"])


def _directory(post: Any, name: str) -> str:
    if not isinstance(post, _Refits):
        raise InputError(f"{name}: want a posterior of drey, not {type(post).__name__}")
    return os.path.abspath(post._run_directory())


def _columns(data: Any, name: str | None, posteriors: Iterable[Any]) -> Any:
    """Returns the named column of a table, and those that show which rows the fits have dropped.

    The others may be large or of any type.
    """
    if tables.is_streamed(data):
        return data
    columns = files.columns(data)
    if not isinstance(columns, Mapping) or name not in columns:
        return data
    dropped = [post.run["dropped_rows"] for post in posteriors if "dropped_rows" in post.run]
    gaps = {_normalised(column) for rows in dropped for column in rows["columns"]}
    return {key: columns[key] for key in columns if key == name or _normalised(str(key)) in gaps}


def _normalised(name: str) -> str:
    """Returns a column's name as formulas compare it: without case and word separators."""
    return re.sub("[ _.-]", "", name.lower())


def _without_suffix(keys: Mapping[str, Any]) -> dict[str, Any]:
    """Gives elpd_loo and p_loo the names that they have in the other methods."""
    return {key.removesuffix("_loo"): value for key, value in keys.items()}


def _warnings(result: Mapping[str, Any]) -> list[str]:
    out = _fit_warnings(result.get("unconverged_refits", 0), result.get("divergent_refits", 0), result.get("refits", 0))
    if result.get("warning"):
        out.append("Some Pareto k is too high, so the estimate is unreliable: refit=True computes it exactly.")
    if size := result.get("subsample_size"):
        errors = {"elpd": result.get("subsampling_se"), "elpd_diff": result.get("subsampling_dse")}
        added = "".join(f" The subsampling standard error of {name} is {x:.2g}." for name, x in errors.items() if x)
        out.append(f"The estimate is from a random {size} of the {result['n_data_points']} observations.{added}")
    if failed := result.get("failed_diagnostics"):
        out.append(f"The run may not have converged: {failed}.")
    return out


def _fit_warnings(unconverged: int, divergent: int, fits: int) -> list[str]:
    counts = {"a high R-hat": unconverged, "divergences": divergent}
    return [f"{count} of {fits} fits had {what}." for what, count in counts.items() if count]


def _stored_plot(svg: str, png: bytes) -> Plot:
    def render(path: str) -> None:
        if Path(path).suffix.lower() != ".png":
            raise InputError(f"{path}: plots are written as .svg or .png")
        Path(path).write_bytes(png)

    return Plot(svg, render)
