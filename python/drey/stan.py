"""Stan programs that are given as text instead of as a file."""

from __future__ import annotations

import os
import re

_BLOCK = re.compile(r"\b(data|parameters|model|quantities)\s*\{")


def as_file(model: str | os.PathLike[str], directory: str) -> str:
    """Writes a Stan program's text into the directory and returns its path. Names and paths are returned unchanged."""
    if not isinstance(model, str) or not _BLOCK.search(model) or os.path.exists(model):
        return os.fspath(model)
    path = os.path.join(directory, "model.stan")
    with open(path, "w", encoding="utf-8") as file:
        file.write(model)
    return path
