"""Reads pyproject.toml, and writes what a wheel says of itself (PEP 621, core metadata 2.4)."""

from __future__ import annotations

import os
import re
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from drey_build import compiler, versions


@dataclass(frozen=True)
class Project:
    """What pyproject.toml says, with the texts that it names."""

    table: Mapping[str, Any]
    version: versions.Version
    readme: str
    licence: bytes

    @property
    def stem(self) -> str:
        """What the names of a wheel and of its directories begin with."""
        escaped = re.sub(r"[-_.]+", "_", self.table["name"]).lower()  # as the wheel format requires
        return f"{escaped}-{self.version.python}"

    @property
    def info(self) -> str:
        """The wheel's directory of what it says of itself."""
        return f"{self.stem}.dist-info"

    def files(self) -> dict[str, bytes]:
        """Returns the files of that directory but for WHEEL, RECORD and the notices."""
        scripts = "".join(f"{name} = {place}\n" for name, place in self.table["scripts"].items())
        return {
            "METADATA": "\n".join([*self._headers(), "", self.readme]).encode(),
            "entry_points.txt": f"[console_scripts]\n{scripts}".encode(),
            "licenses/LICENSE": self.licence,
        }

    def _headers(self) -> Iterator[str]:
        table = self.table
        yield "Metadata-Version: 2.4"
        yield f"Name: {table['name']}"
        yield f"Version: {self.version.python}"
        yield f"Summary: {table['description']}"
        yield f"License-Expression: {table['license']}"
        yield "License-File: LICENSE"
        yield f"License-File: {compiler.NOTICES}"
        yield f"Requires-Python: {table['requires-python']}"
        yield from (f"Project-URL: {name}, {url}" for name, url in table["urls"].items())
        yield from (f"Requires-Dist: {needed}" for needed in table["dependencies"])
        for extra, all_needed in table["optional-dependencies"].items():
            yield f"Provides-Extra: {extra}"
            for needed in all_needed:
                what, _, when = (part.strip() for part in needed.partition(";"))
                yield f"Requires-Dist: {what}; " + (f"({when}) and " if when else "") + f'extra == "{extra}"'
        yield "Description-Content-Type: text/markdown"


def read(root: Path) -> Project:
    """Reads the project in a directory."""
    with open(root / "pyproject.toml", "rb") as file:
        table = tomllib.load(file)["project"]
    table["name"] = _distribution_name(table["name"])
    version = versions.parse(compiler.release_tool(root.parent, "version"))
    return Project(table, version, (root / table["readme"]).read_text(encoding="utf-8"), (root.parent / "LICENSE").read_bytes())


def _distribution_name(default: str) -> str:
    """Returns DREY_DISTRIBUTION, if it is set. A release for PyPI needs it, because another project is called drey there."""
    name = os.environ.get("DREY_DISTRIBUTION") or default
    if not re.fullmatch(r"[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?", name):  # PEP 508
        raise SystemExit(f"DREY_DISTRIBUTION={name!r} is not a valid name: use letters and digits, with '-', '_' or '.' between them")
    return name
