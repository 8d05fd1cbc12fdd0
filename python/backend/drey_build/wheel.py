"""Writes wheels (https://packaging.python.org/en/latest/specifications/binary-distribution-format/)."""

from __future__ import annotations

import base64
import hashlib
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from drey_build import versions
from drey_build.compiler import NOTICES, Machine, Program
from drey_build.metadata import Project

PACKAGES = ("drey", "drey_export")


def sources(root: Path) -> dict[str, bytes]:
    """Returns the files of the packages by their places in the wheel."""
    return {
        path.relative_to(root).as_posix(): path.read_bytes()
        for package in PACKAGES
        for path in sorted((root / package).rglob("*"))
        if path.suffix == ".py" or path.name == "py.typed"
    }


def description(platforms: Sequence[str]) -> bytes:
    """Returns the file WHEEL."""
    tags = "".join(f"Tag: py3-none-{platform}\n" for platform in platforms)
    return f"Wheel-Version: 1.0\nGenerator: drey_build\nRoot-Is-Purelib: false\n{tags}".encode()


def write(directory: Path, project: Project, machine: Machine, program: Program, files: Mapping[str, bytes]) -> str:
    """Writes a wheel whose program pip puts beside Python's other commands; returns its name."""
    name = f"{project.stem}-py3-none-{'.'.join(machine.tags)}.whl"
    about = {**project.files(), f"licenses/{NOTICES}": program.notices, "WHEEL": description(machine.tags)}
    executable = f"{project.stem}.data/scripts/{machine.program}"
    content = {**files, executable: program.executable, **{f"{project.info}/{k}": v for k, v in about.items()}}
    if "drey/__init__.py" in content:  # an editable wheel has no sources
        for file in (f"{package}/_version.py" for package in PACKAGES):
            content[file] = versions.replace(content[file], '__version__ = "', project.version.python)
        content["drey/binary.py"] = versions.replace(content["drey/binary.py"], '_DISTRIBUTION = "', project.table["name"])
    record = "".join(f"{path},sha256={_digest(data)},{len(data)}\n" for path, data in content.items()) + f"{project.info}/RECORD,,\n"
    directory.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(directory / name, "w", zipfile.ZIP_DEFLATED) as archive:
        for path, data in {**content, f"{project.info}/RECORD": record.encode()}.items():
            entry = zipfile.ZipInfo(path)  # of 1980: the same files make the same wheel
            entry.compress_type = zipfile.ZIP_DEFLATED
            entry.external_attr = (0o100755 if path == executable else 0o100644) << 16
            archive.writestr(entry, data)
    return name


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
