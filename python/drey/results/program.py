"""What the program file of a run's Python model says beside the model: names and types that only Python has."""

from __future__ import annotations

import json
import os
import zipfile
from collections.abc import Mapping
from typing import Any


def manifest(directory: str, run: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns the manifest of the program file in a run's directory (docs/reference/drey-file.md), an empty one where there is none."""
    for file in run.get("files", ()):
        if file["role"] == "program" and file["name"].endswith(".drey"):  # not a formula, or a text in Stan's language
            try:
                return read(os.path.join(directory, file["name"]))
            except FileNotFoundError:  # of a directory that was copied in part
                break
    return {}


def read(path: str) -> Mapping[str, Any]:
    """Returns the manifest of a program file."""
    with zipfile.ZipFile(path) as archive:
        return dict(json.loads(archive.read("manifest.json")))
