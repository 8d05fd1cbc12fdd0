"""Builds drey's wheel with the program in it: the build backend of python/pyproject.toml (PEP 517, PEP 660)."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from drey_build import compiler, metadata, wheel

ROOT = Path(__file__).resolve().parents[2]
"""The directory of pyproject.toml."""


def build_wheel(wheel_directory: str, config_settings: Any = None, metadata_directory: str | None = None) -> str:
    """Builds a wheel for this Python's machine, or that of GOOS and GOARCH; returns its name."""
    return _build(wheel_directory, compiler.here(), wheel.sources(ROOT))


def build_editable(wheel_directory: str, config_settings: Any = None, metadata_directory: str | None = None) -> str:
    """Builds a wheel that leaves the Python files where they are."""
    return _build(wheel_directory, compiler.here(), {"__editable__.drey.pth": f"{ROOT}\n".encode()})


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: Any = None) -> str:
    """Writes what is known before the program is compiled; returns the directory's name."""
    project = metadata.read(ROOT)
    directory = Path(metadata_directory, project.info)
    for name, content in {**project.files(), "WHEEL": wheel.description(compiler.here().tags)}.items():
        path = directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    return project.info


prepare_metadata_for_build_editable = prepare_metadata_for_build_wheel


def build_sdist(sdist_directory: str, config_settings: Any = None) -> str:
    """Refuses: the program is made from the whole repository, which is its own source distribution."""
    raise SystemExit("drey has no source distribution: build a wheel in a clone of the repository (python -m build --wheel, or make wheel)")


def _build(directory: str, machine: compiler.Machine, files: dict[str, bytes]) -> str:
    program = compiler.compile(ROOT.parent, machine)
    return wheel.write(Path(directory), metadata.read(ROOT), machine, program, files)
