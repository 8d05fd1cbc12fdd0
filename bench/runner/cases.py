"""What the tools need to know of a posterior, and the posteriors of posteriordb."""

import json
import os
import re
import subprocess
import zipfile
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Protocol

from bench.runner import diagnostics
from bench.runner.records import BenchError
from bench.structured.posteriors import DATA, OUT, Sites, installed
from bench.structured.simulate import Array

POSTERIORDB = "https://github.com/stan-dev/posteriordb"
POSTERIORDB_COMMIT = "28f8d3d6e975315f42aa274a8399f21e07a43b30"


class Case(Protocol):
    @property
    def name(self) -> str: ...

    def drey_arguments(self) -> list[str]:
        """Writes the data, and returns the model's arguments of drey run."""

    def measured(self, sites: Sites) -> list[Array]:
        """Returns the sites that must converge, in the same order for every tool."""


@dataclass(frozen=True)
class Model:
    """A posterior that all tools read from the same files."""

    name: str
    arguments: Callable[[], list[str]]
    sites: tuple[str, ...] = ()  # those that are measured; by default all

    def drey_arguments(self) -> list[str]:
        return self.arguments()

    def measured(self, sites: Sites) -> list[Array]:
        return diagnostics.varying({name: sites[name] for name in [s for s in self.sites if s in sites] or sites})


def fetched(repository: str, commit: str) -> Path:
    """Returns a checkout of a commit, which is fetched once."""
    clone = OUT / f"{Path(repository).name}-{commit[:8]}"
    if not any(clone.glob("[!.]*")):
        clone.mkdir(parents=True, exist_ok=True)
        for words in (["init"], ["fetch", "--depth=1", repository, commit], ["checkout", "FETCH_HEAD"]):
            subprocess.run(["git", *words, "--quiet"], cwd=clone, check=True)
    return clone


def database() -> Path:
    """Returns the database of the clone that $POSTERIORDB names, or else fetches one, once."""
    if named := os.environ.get("POSTERIORDB"):
        if not (found := Path(named, "posterior_database").resolve()).is_dir():
            raise BenchError(f"POSTERIORDB: {named} has no folder posterior_database; name a clone of {POSTERIORDB}")
        return found
    return fetched(POSTERIORDB, POSTERIORDB_COMMIT) / "posterior_database"


def posteriordb_data(name: str) -> Path:
    with zipfile.ZipFile(installed(database() / "data" / "data" / f"{name}.json.zip")) as archive:
        return Path(archive.extract(f"{name}.json", DATA / "posteriordb"))


def posteriordb_arguments(data: str, model: str) -> list[str]:
    return [str(database() / "models" / "stan" / f"{model}.stan"), "--data", str(posteriordb_data(data))]


def model_words(program: Path) -> set[str]:
    """Generated quantities are not measured, because drey leaves the random ones to drey predict."""
    code = re.sub(r"//[^\n]*|/\*.*?\*/", "", program.read_text(), flags=re.S)
    model, _, generated = code.partition("generated quantities")
    # A generated quantity may have the name of an earlier local variable, but never that of a parameter.
    declared = re.findall(r"(?:\b(?:int|real)(?:\s*<[^;>]*>)?|\])\s+(\w+)\s*[=;]", generated)
    return set(re.findall(r"\w+", model)) - set(declared)


class StanModel(Model):
    """A Stan program whose parameters and transformed parameters are all measured."""

    def measured(self, sites: Sites) -> list[Array]:
        words = model_words(Path(self.arguments()[0]))
        return diagnostics.varying({name: sites[name] for name in sites if name in words})


def posteriordb(name: str) -> Model:
    entry = json.loads((database() / "posteriors" / f"{name}.json").read_text())
    words = model_words(database() / "models" / "stan" / f"{entry['model_name']}.stan")
    sites = tuple(site for site in entry.get("dimensions") or () if site in words)
    return Model(name, partial(posteriordb_arguments, entry["data_name"], entry["model_name"]), sites)
