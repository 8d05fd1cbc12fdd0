"""Translates the version that deploy/release gives a checkout into the syntax of Python and of R."""

from __future__ import annotations

import re
from dataclasses import dataclass

_SYNTAX = re.compile(r"(?P<number>\d+\.\d+\.\d+)(?P<dev>-dev(\.(?P<time>\d+)\.g(?P<commit>[0-9a-f]+)(\.dirty)?)?)?")


@dataclass(frozen=True)
class Version:
    """A version in the syntax of each ecosystem."""

    semantic: str  # of archives, the chart and the image
    python: str  # PEP 440
    r: str


def parse(semantic: str) -> Version:
    """Translates 0.2.0, 0.2.0-dev or 0.2.0-dev.TIME.gCOMMIT, which may end in .dirty."""
    found = _SYNTAX.fullmatch(semantic)
    if found is None:
        raise SystemExit(f"deploy/release printed {semantic!r}, which is not a version of drey")
    number, commit = found["number"], found["commit"]
    if not found["dev"]:
        return Version(semantic, number, number)
    if not commit:
        return Version(semantic, f"{number}.dev0", f"{number}.9000")
    local = semantic[found.start("commit") :]
    # R's versions are 32-bit integers only, so the commit's first seven hex digits are written in decimal. 9000 is R's
    # convention for a development version.
    return Version(semantic, f"{number}.dev{found['time']}+g{local}", f"{number}.9000.{int(commit[:7], 16)}")


def replace(text: bytes, pattern: str, version: str) -> bytes:
    """Returns text with the version in place of the one that follows the pattern at the start of a line."""
    replaced, count = re.subn(rf'(?m)^({pattern})[^"\s]+'.encode(), rf"\g<1>{version}".encode(), text)
    if count == 0:
        raise SystemExit(f"there is no version to replace: no line starts with {pattern}")
    return replaced
