"""Plots and reports that the program has rendered. A notebook displays them."""

from __future__ import annotations

import html
import os
from collections.abc import Callable
from pathlib import Path

from drey.errors import briefly

Render = Callable[[str], None]
"""Has the program write a file, in the format that its extension stands for."""


class Plot:
    """A plot of a run. A notebook shows it as the result of a cell.

    Attributes:
        svg: The plot as an SVG document.
    """

    svg: str

    def __init__(self, svg: str, render: Render) -> None:
        self.svg, self._render = svg, render

    @briefly
    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the plot to a file whose name ends in `.svg` or `.png`."""
        if Path(path).suffix.lower() == ".svg":
            Path(path).write_text(self.svg, encoding="utf-8")
        else:
            self._render(os.fspath(path))

    def __repr__(self) -> str:
        return "<drey plot: save(path) writes it as .svg or .png>"

    def _repr_svg_(self) -> str:
        return self.svg


class Report:
    """A self-contained HTML report of a run. A notebook shows it in a frame.

    Attributes:
        html: The report as an HTML document.
    """

    html: str

    def __init__(self, html: str, render: Render) -> None:
        self.html, self._render = html, render

    @briefly
    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the report to a file whose name ends in `.html` or `.pdf`. PDF needs Chrome, Chromium or Edge."""
        if Path(path).suffix.lower() in (".html", ".htm"):
            Path(path).write_text(self.html, encoding="utf-8")
        else:
            self._render(os.fspath(path))

    def __repr__(self) -> str:
        return "<drey report: save(path) writes it as .html or .pdf>"

    def _repr_html_(self) -> str:
        # The frame keeps the report's style sheet away from the notebook.
        return f'<iframe srcdoc="{html.escape(self.html)}" style="width: 100%; height: 48em; border: 0"></iframe>'
