"""The methods of a posterior that analyse it. Each runs a command of the program on the run's directory."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from drey import flags, tables
from drey.errors import InputError, briefly
from drey.results import frames
from drey.results.commands import Commands
from drey.results.figures import Plot, Render, Report
from drey.results.groups import Groups

if TYPE_CHECKING:
    from pandas import DataFrame

PlotKind = Literal["interval", "trace", "rank", "pair", "energy", "density", "forecast", "check", "loss"]
Look = Literal["light", "dark"]
Scale = Literal["response", "link", "geometric", "cumulative", "score"]
Contrast = Literal["pairwise", "first", "consecutive", "interaction"]
Measure = Literal["difference", "ratio", "odds-ratio"]


class _Analyses:
    """The analyses of a `Posterior`. Their keywords are the flags of the commands of the same names."""

    _frame: Any = None  # the data of the run, unless they were a path; its directory has only the model's columns

    if TYPE_CHECKING:
        told: set[str]

        @property
        def run(self) -> Mapping[str, Any]: ...

        def _run_directory(self) -> str: ...

    @briefly
    def effects(
        self,
        of: str,
        *,
        values: Iterable[Any] | None = None,
        by: str | None = None,
        at: Mapping[str, Any] | None = None,
        fitted_groups: bool = False,
        marginal_means: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        slopes: bool = False,
        prob: float = 0.9,
    ) -> DataFrame:
        """Returns the marginal effects of a predictor, for a run of `drey.formula`.

        The expected outcome is averaged over the fitted rows with the predictor set to each value in turn, like
        `avg_predictions` and `avg_comparisons` of marginaleffects.

        Args:
            of: The column to vary.
            values: Its values. By default all categories, or round numbers across its range.
            by: Another column. The effect is given for each of its categories, or at its quartiles.
            at: Values at which other columns are held, such as `{"week": 3}`.
            fitted_groups: Keep each row's group-level effects. By default they are 0, as with `re_formula = NA` in
                brms.
            marginal_means: Return estimated marginal means, as emmeans does, instead of averages over the rows. The
                levels of the other factors then have equal weights, and numeric columns are at their means.
            scale: `"response"` is in the units of the data, and a share for binomial counts. `"link"` is the linear
                predictor.
            times: For a survival time, return the survival probabilities at these times, and the restricted mean up
                to the last. With family `cox` the default is round times within the follow-up.
            slopes: Return the average change in the outcome for one `step` of a numeric predictor instead.
            prob: The probability of the credible intervals.

        Returns:
            A row for each outcome, value of `by` and value of `of`. `mean`, `q5` and `q95` are the expected outcome,
            and `change`, `change_q5` and `change_q95` its difference from that at the first value. `attrs` has the
            other keys of `drey effects --json`, such as `mediators`.
        """
        frames.pandas()
        options = _effect_options(of, values, by, at, prob) | _averaging(fitted_groups, marginal_means, scale, times)
        return frames.effects(json.loads(self._call("computing effects", "effects", json=True, **options)), slopes)

    @briefly
    def plot_effects(
        self,
        of: str,
        *,
        values: Iterable[Any] | None = None,
        by: str | None = None,
        at: Mapping[str, Any] | None = None,
        fitted_groups: bool = False,
        marginal_means: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        prob: float = 0.9,
        look: Look = "light",
    ) -> Plot:
        """Plots marginal effects, like `conditional_effects` of brms. See `effects` and `plot` for the arguments."""
        options = _effect_options(of, values, by, at, prob) | _averaging(fitted_groups, marginal_means, scale, times)
        return self._estimates_plot("effects", look=look, **options)

    @briefly
    def contrasts(
        self,
        of: str,
        *,
        contrast: Contrast = "pairwise",
        measure: Measure = "difference",
        values: Iterable[Any] | None = None,
        by: str | None = None,
        at: Mapping[str, Any] | None = None,
        fitted_groups: bool = False,
        marginal_means: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        prob: float = 0.9,
    ) -> DataFrame:
        """Compares the expected outcomes that `effects` returns, like `contrast` of emmeans.

        See `effects` for the other arguments.

        Args:
            of: The column whose values are compared.
            contrast: `"pairwise"` compares all pairs, `"first"` each value with the first, and `"consecutive"` each
                with the one before. `"interaction"` gives differences of differences: it compares the pairwise
                contrasts between the values of `by`.
            measure: How two values are compared. An odds ratio needs an outcome that is a probability or a share.

        Returns:
            A row for each outcome, value of `by` and `contrast`, with the statistics of `hypothesis`. `probability`
            is that of a difference above 0, or of a ratio above 1.
        """
        options = _effect_options(of, values, by, at, prob) | _averaging(fitted_groups, marginal_means, scale, times)
        return self._estimates("effects", contrast=contrast, measure=measure, **options)

    @briefly
    def plot_contrasts(
        self,
        of: str,
        *,
        contrast: Contrast = "pairwise",
        measure: Measure = "difference",
        values: Iterable[Any] | None = None,
        by: str | None = None,
        at: Mapping[str, Any] | None = None,
        fitted_groups: bool = False,
        marginal_means: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        prob: float = 0.9,
        look: Look = "light",
    ) -> Plot:
        """Returns a forest plot of contrasts. See `contrasts` and `plot` for the arguments."""
        options = _effect_options(of, values, by, at, prob) | _averaging(fitted_groups, marginal_means, scale, times)
        return self._estimates_plot("effects", contrast=contrast, measure=measure, look=look, **options)

    @briefly
    def slopes(
        self,
        of: str,
        *,
        by: str | None = None,
        contrast: Literal["pairwise", "first", "consecutive"] | None = None,
        at: Mapping[str, Any] | None = None,
        fitted_groups: bool = False,
        marginal_means: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        prob: float = 0.9,
    ) -> DataFrame:
        """Returns the derivative of the expected outcome with respect to a numeric column, like `emtrends` of emmeans.

        See `effects` for the other arguments, and `contrasts` for the result.

        Args:
            of: The numeric column.
            contrast: Compare the slopes between the values of `by` instead.
        """
        options = _effect_options(of, None, by, at, prob) | _averaging(fitted_groups, marginal_means, scale, times)
        return self._estimates("effects", slope=True, contrast=contrast, **options)

    @briefly
    def plot_slopes(
        self,
        of: str,
        *,
        by: str | None = None,
        contrast: Literal["pairwise", "first", "consecutive"] | None = None,
        at: Mapping[str, Any] | None = None,
        fitted_groups: bool = False,
        marginal_means: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        prob: float = 0.9,
        look: Look = "light",
    ) -> Plot:
        """Returns a forest plot of slopes. See `slopes` and `plot` for the arguments."""
        options = _effect_options(of, None, by, at, prob) | _averaging(fitted_groups, marginal_means, scale, times)
        return self._estimates_plot("effects", slope=True, contrast=contrast, look=look, **options)

    @briefly
    def hypothesis(self, *expressions: str | Iterable[str], prob: float = 0.9) -> DataFrame:
        """Evaluates expressions of parameters for each draw, like `hypothesis` of brms. It takes any kind of model.

        Args:
            expressions: Quantities or comparisons, such as `"exp(a) / exp(b) > 1.1"`, or lists of them. Parameters
                are named as in the summary.
            prob: The probability of the credible intervals.

        Returns:
            A row for each `hypothesis`, with `mean`, `sd`, `median`, `q5`, `q95`, `probability`, `mcse_mean`,
            `ess_bulk` and `r_hat`. The estimate of a comparison is that of its left side minus its right side, and
            `probability` is the posterior probability that it holds. `attrs["notes"]` has the command's notes.
        """
        return self._estimates("hypothesis", _flattened(expressions), prob=prob)

    @briefly
    def plot_hypothesis(self, *expressions: str | Iterable[str], prob: float = 0.9, look: Look = "light") -> Plot:
        """Returns a forest plot of expressions of parameters. See `hypothesis` and `plot` for the arguments."""
        return self._estimates_plot("hypothesis", _flattened(expressions), prob=prob, look=look)

    @briefly
    def r2(self, *, prob: float = 0.9) -> DataFrame:
        """Returns the Bayesian R² of a run of `drey.formula`, like `bayes_R2` of brms.

        Args:
            prob: The probability of the credible intervals.

        Returns:
            A row for each `outcome` and `statistic`, with the columns of `hypothesis`. A multilevel model has a
            conditional and a marginal R², and the intraclass correlation (ICC) of each grouping factor.
        """
        return self._estimates("r2", prob=prob).drop(columns="probability")

    @briefly
    def plot_r2(self, *, prob: float = 0.9, look: Look = "light") -> Plot:
        """Returns a forest plot of R² and the intraclass correlations. See `r2` and `plot` for the arguments."""
        return self._estimates_plot("r2", prob=prob, look=look)

    @briefly
    def prediction_table(
        self,
        data: Any = None,
        *,
        new_groups: bool = False,
        expected: bool = False,
        scale: Scale = "response",
        times: float | Iterable[float] | None = None,
        population: bool = False,
        prob: float = 0.9,
        keep: str | Iterable[str] | None = None,
        keep_from: Any = None,
    ) -> DataFrame:
        """Returns rows of data with a summary of the posterior predictive distribution of each.

        Args:
            data: The rows to predict: a data frame, a dict of arrays or the path of a file. By default the fitted
                rows. A NumPyro, PyMC or Bambi model predicts other rows with `predict` only.
            new_groups: Draw the effects of groups that were not fitted from the model.
            expected: Predict a formula's expected outcome instead of a new observation, like `posterior_epred` of
                brms. The columns then begin with `y_expected`, or with `y_share` for binomial counts.
            scale: `"link"` predicts a formula's linear predictor, `y_link`, like `posterior_linpred` of brms.
            times: Predict the survival probabilities at these times, as `y_survival_365`, and the restricted mean up to
                the last, as `y_rmst_365`.
            population: Set a formula's group-level effects to 0, as with `re_formula = NA` in brms.
            prob: The probability of the intervals.
            keep: Columns of the fitted table, such as keys, to add to the fitted rows.
            keep_from: That table, in any form that `data` takes. By default the run's own files or frame.

        Returns:
            The columns of the data, followed for an outcome `y` by `y_mean`, `y_sd`, `y_median`, `y_q5` and `y_q95` in
            the units of the data. A categorical outcome has the probability of each category instead, as `y=yes`.
        """
        kind = prediction_kind(expected, scale, population, times)
        if keep is not None:
            names = [keep] if isinstance(keep, str) else list(keep)
            kind |= {"keep": names, "keep_from": self._frame if keep_from is None and names else keep_from}
        elif keep_from is not None:
            raise InputError("keep_from is the table for keep: name its columns too")
        return self._prediction_table(data=data, new_groups=new_groups or None, prob=prob, **kind)

    @briefly
    def forecast(self, ahead: int, *, prob: float = 0.9) -> DataFrame:
        """Predicts the time steps that follow the fitted rows, for each series in the data.

        If the model needs future values of other predictors, pass those rows to `prediction_table` instead.

        Args:
            ahead: The number of steps: days, if the data have a row for each day.
            prob: The probability of the intervals.

        Returns:
            A row for each series and step, with the columns of `prediction_table`.
        """
        return self._prediction_table(ahead=ahead, prob=prob)

    @briefly
    def plot(
        self,
        kind: PlotKind = "interval",
        *,
        sites: str | Iterable[str] | None = None,
        x: str | None = None,
        sort: str | None = None,
        data: Any = None,
        ahead: int | None = None,
        new_groups: bool = False,
        prob: float = 0.9,
        look: Look = "light",
    ) -> Plot:
        """Plots the parameters, the chains or the predictions. It needs no plotting library.

        Predictions are drawn as needed. They are not stored in the run's directory.

        Args:
            kind: `"interval"` is a forest plot, or with `x` a plot of predictions. `"trace"`, `"rank"`, `"pair"`,
                `"energy"` and `"density"` show the chains. `"check"` is a posterior predictive check, `"forecast"`
                needs `ahead` or `data`, and `"loss"` is for a variational fit.
            sites: The sites to plot, or elements of them such as `"a[Linz]"`. By default all.
            x: The horizontal axis: a column of the data, `"row"`, or a parameter for a scatter plot of draws.
            sort: The order of the intervals, such as `"mean"` or `"r_hat"`. By default that of the model.
            data: Other rows to predict, as for `prediction_table`.
            ahead: The number of steps to forecast.
            new_groups: As for `prediction_table`.
            prob: The probability of the credible intervals.
            look: The colour scheme.

        Returns:
            The plot, which a notebook shows and `save` writes as SVG or PNG.
        """
        names = _names(sites)
        rows = {"data": data, "ahead": ahead, "new_groups": new_groups or None}
        options = {"kind": kind, "sites": names, "x": x, "sort": sort, "prob": prob, "look": look}
        other_rows = data is not None or ahead is not None
        if kind == "forecast" and not other_rows and not Path(self._run_directory(), "predictions").exists():
            raise InputError('plot("forecast") needs ahead=, the number of steps, or data=, the later rows')

        def render(path: str) -> None:
            if not other_rows and not self._plots_fitted_rows(kind, x, names):
                self._call("plotting", "plot", to=path, **options)
                return
            with _view(self._run_directory()) as view:
                self._call("drawing predictions", "predict", view, **rows)
                plotted = os.path.join(view, "predictions" if other_rows else "posterior_predictive")
                self._call("plotting", "plot", plotted, to=path, **options)

        return Plot(_rendered(render, "plot.svg"), render)

    @briefly
    def report(
        self,
        to: str | os.PathLike[str] | None = None,
        *,
        title: str | None = None,
        sites: str | Iterable[str] | None = None,
        prob: float = 0.9,
    ) -> Report:
        """Returns a self-contained HTML report: the model, the estimates and the diagnostics.

        Args:
            to: A file to save it to as well, `.html` or `.pdf`.
            title: The heading. By default the name of the model.
            sites: The sites to present as the result, or elements of them. By default all that are not too large.
            prob: The probability of the credible intervals.
        """
        names = _names(sites)

        def render(path: str) -> None:
            self._call("writing the report", "report", to=path, title=title, sites=names, prob=prob)

        report = Report(_rendered(render, "report.html"), render)
        if to is not None:
            report.save(to)
        return report

    @briefly
    def sensitivity(self, prior: str | Iterable[str] | None = None) -> DataFrame:
        """Returns how sensitive each parameter is to power-scaling the prior and the likelihood.

        This is the diagnostic of Kallioinen et al. (2024), as in priorsense and `arviz.psense_summary`. It reweights
        the draws and does not refit.

        Args:
            prior: The sites whose priors are scaled. By default all latent sites.

        Returns:
            The columns `prior` and `likelihood`, indexed by parameter. From 0.05 on, a `prior` value suggests
            prior-data conflict if `likelihood` is as high, and otherwise that the prior dominates. A column `check`
            is added if the run found a conflict that power-scaling can't see, or could not test a prior.
        """
        pd = frames.pandas()
        rows = json.loads(self._call("weighting the draws", "sensitivity", json=True, prior=_names(prior)))
        return pd.DataFrame(rows).set_index("name").rename_axis("parameter")

    def _call(self, task: str, command: str, directory: str | None = None, /, **options: Any) -> str:
        """Runs a command on the run's directory, or on another one, and returns its output."""
        commands = Commands(directory or self._run_directory(), self.told)
        with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
            return commands.run(task, command, *flags.arguments(options, scratch, command), scratch=scratch)

    def _estimates(self, command: str, operands: Sequence[str] = (), /, **options: Any) -> DataFrame:
        frames.pandas()
        commands = Commands(self._run_directory(), self.told)
        arguments = flags.arguments({"json": True, **options}, "", command)  # none of them is a file
        result = json.loads(commands.run("computing estimates", command, *arguments, operands=operands))
        return frames.estimates(result, {"by": options.get("by") or "by"})

    def _estimates_plot(self, command: str, operands: Sequence[str] = (), /, **options: Any) -> Plot:
        def render(path: str) -> None:
            arguments = flags.arguments({"to": path, **options}, "", command)
            Commands(self._run_directory(), self.told).run("plotting", command, *arguments, operands=operands)

        return Plot(_rendered(render, "plot.svg"), render)

    def _prediction_table(self, **rows: Any) -> DataFrame:
        frames.pandas()
        with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
            typed = frames.needs_types(rows.get("data"), rows.get("keep"))
            table = os.path.join(scratch, "table.parquet" if typed else "table.csv")
            self._call("drawing predictions", "predict", to=table, out=os.path.join(scratch, "draws"), **rows)
            if not typed:
                return frames.predictions(table, rows.get("data"), rows.get("keep"))
            if rows.get("keep"):  # the other columns are the model's, even if the user's table has their names
                return frames.read_parquet(table, tables.integer_types(rows["keep_from"], rows["keep"]))
            return frames.read_parquet(table, tables.integer_types(rows.get("data")))

    def _plots_fitted_rows(self, kind: str, x: str | None, sites: list[str] | None) -> bool:
        """Reports whether a plot shows predictions of the fitted rows, which have to be drawn first."""
        schema = self.run["schema"]
        if not schema["sample_stats"]:  # these draws are predictions themselves
            return False
        if kind != "interval" or x is None:
            return kind == "check"
        named = {name.partition("[")[0] for name in sites or ()}
        return named.isdisjoint(site["name"] for site in schema["sites"])


def _names(names: str | Iterable[str] | None) -> list[str] | None:
    return [names] if isinstance(names, str) else None if names is None else list(names)


def _flattened(texts: Iterable[str | Iterable[str]]) -> list[str]:
    return [text for some in texts for text in _names(some) or ()]


def _effect_options(
    of: str, values: Iterable[Any] | None, by: str | None, at: Mapping[str, Any] | None, prob: float
) -> dict[str, Any]:
    held = [f"{name}={value}" for name, value in (at or {}).items()]
    return {"of": of, "values": _names(values), "by": by, "at": held, "prob": prob}


def _times(times: float | Iterable[float] | None) -> list[float] | None:
    if times is None:
        return None
    return [float(t) for t in times] if isinstance(times, Iterable) else [float(times)]


def _averaging(
    fitted_groups: bool, marginal_means: bool, scale: Scale, times: float | Iterable[float] | None
) -> dict[str, Any]:
    return {"fitted_groups": fitted_groups, "marginal_means": marginal_means, "scale": scale, "times": _times(times)}


def prediction_kind(
    expected: bool, scale: Scale, population: bool, times: float | Iterable[float] | None
) -> dict[str, Any]:
    """Returns the options of `drey predict` for anything but a new observation in the row's own groups."""
    options = {
        "expected": expected,
        "scale": scale != "response" and scale,
        "population": population,
        "times": _times(times),
    }
    return {name: value for name, value in options.items() if value}


def _rendered(render: Render, name: str) -> str:
    with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
        path = Path(scratch, name)
        render(str(path))
        return path.read_text(encoding="utf-8")


@contextmanager
def _view(directory: str) -> Iterator[str]:
    """Yields a temporary directory of links to a run's files, in which predictions replace none that the run has."""
    with tempfile.TemporaryDirectory(prefix="drey-") as scratch:
        view = Path(scratch, "run")
        view.mkdir()
        for entry in Path(directory).resolve().iterdir():
            if entry.name in Groups.NAMES:  # derived draws are named for their groups
                continue
            try:
                (view / entry.name).symlink_to(entry, entry.is_dir())
            except OSError:  # Windows allows links to privileged users only
                (shutil.copytree if entry.is_dir() else shutil.copy)(entry, view / entry.name)
        yield str(view)
