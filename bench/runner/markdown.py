"""Formats numbers and tables."""

import math
from collections.abc import Iterable, Sequence
from statistics import geometric_mean

NOT_MEASURED = "not measured"


def figure(x: float, suffix: str = "") -> str:
    """Two significant digits, or all the digits of a larger whole number. Timings are no more exact than that."""
    if not 0 < x < math.inf:
        return "–"
    return (f"{x:,.0f}" if x >= 9.95 else f"{x:#.2g}") + suffix


def mean_ratio(ratios: Sequence[float]) -> str:
    """Returns the geometric mean. A case without a ratio must not vanish from it unnoticed."""
    known = [ratio for ratio in ratios if 0 < ratio < math.inf]
    missing = f" ({len(known)} of {len(ratios)})" if len(known) < len(ratios) else ""
    return figure(geometric_mean(known or [math.inf]), "×") + missing


def table(header: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    lines = [f"| {' | '.join(map(str, row))} |" for row in [header, *rows]]
    lines.insert(1, "|---" * len(header) + "|")
    return "\n".join(lines)
