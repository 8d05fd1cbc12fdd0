"""The table of a run's parameters."""

from __future__ import annotations

import html
import itertools
from collections.abc import Iterator, Mapping
from typing import Any

_SHOWN = 60
"""How many parameters are shown at most."""


def quantile_names(prob: float) -> tuple[str, str]:
    """Returns the program's names for the ends of a central interval: q5 and q95 for 0.9."""
    percent = round((1 - prob) / 2 * 1e8) / 1e6
    return f"q{percent}".removesuffix(".0"), f"q{100 - percent}".removesuffix(".0")


def statistics(prob: float) -> tuple[str, ...]:
    """Returns the columns of the table."""
    return ("mean", "sd", "median", *quantile_names(prob), "ess_bulk", "ess_tail", "r_hat", "mcse_mean")


class Summary(Mapping[str, Mapping[str, float]]):
    """What is known of each parameter, by its name: summary["mu"]["mean"], summary["a[Linz]"]["sd"]. As text, and in a notebook, it is a table."""

    def __init__(self, told: Mapping[str, Any], prob: float = 0.9) -> None:
        self.run = {k: v for k, v in told.items() if k != "parameters"}
        """What `drey summary --json` says of the run as a whole."""
        self._parameters = {
            name: {k: float("nan") if x is None else x for k, x in p.items() if k != "label"} for name, p in told["parameters"].items()
        }
        self._columns = statistics(prob)
        self._labels: Mapping[str, str] = told.get("labels", {})
        self._names = {label: name for name, label in self._labels.items()}

    def __getitem__(self, name: str) -> Mapping[str, float]:
        return self._parameters[name if name in self._parameters else self._names.get(name, name)]

    def __iter__(self) -> Iterator[str]:
        return iter(self._parameters)

    def __len__(self) -> int:
        return len(self._parameters)

    def _rows(self) -> Iterator[list[str]]:
        columns = [column for column in self._columns if any(p[column] == p[column] for p in self._parameters.values())] or self._columns
        yield ["", *columns]  # without those that say nothing of draws that no chain made
        for name, p in itertools.islice(self._parameters.items(), _SHOWN):
            yield [self._labels.get(name, name), *(_number(column, p[column]) for column in columns)]
        if len(self) > _SHOWN:
            yield [f"… {len(self) - _SHOWN} more", *[""] * len(columns)]

    def __repr__(self) -> str:
        rows = list(self._rows())
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        return "\n".join(
            "  ".join([row[0].ljust(widths[0]), *(x.rjust(w) for x, w in zip(row[1:], widths[1:], strict=True))]) for row in rows
        )

    def _repr_html_(self) -> str:
        head, *rows = ([html.escape(x) for x in row] for row in self._rows())
        body = "".join(f"<tr><th>{row[0]}</th>" + "".join(f"<td>{x}</td>" for x in row[1:]) + "</tr>" for row in rows)
        return "<table><thead><tr>" + "".join(f"<th>{x}</th>" for x in head) + f"</tr></thead><tbody>{body}</tbody></table>"


def _number(column: str, x: float) -> str:
    if column.startswith("ess"):
        return f"{x:.0f}"
    return f"{x:.3f}" if column == "r_hat" else f"{x:.4g}"
