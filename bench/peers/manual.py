"""Prints tables for docs/benchmarks.md, between the markers that bench/cmd/record looks for."""

from collections.abc import Iterable, Sequence


def figure(x: float) -> str:
    """Three significant digits, or all the digits of a larger whole number."""
    return f"{x:.0f}" if x >= 100 else f"{x:.3g}"


def print_table(name: str, columns: Sequence[str], rows: Iterable[Sequence[str]]) -> None:
    """Prints the marked table of that name in Markdown."""
    lines = [f"| {' | '.join(cells)} |" for cells in (columns, *rows)]
    lines.insert(1, "|---" * len(columns) + "|")
    print("", f"<!-- table: {name} -->", *lines, "<!-- end of table -->", sep="\n")
