"""Compiles drey's program, and says for which machines a wheel with it is."""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Machine:
    """What a program is compiled for, in Go's words and in those of wheels."""

    system: str  # GOOS; "": Go's own choice
    processor: str  # GOARCH
    tags: tuple[str, ...]  # of platforms, as in PEP 425 and PEP 600

    @property
    def program(self) -> str:
        """The name of the program's file."""
        return "drey.exe" if self.system == "windows" or self.tags[0].startswith("win") else "drey"


def _linux(processor: str) -> tuple[str, ...]:
    """Go's program needs no C library, so it runs beside any: 2.17 and 1.1 are the oldest that pip names."""
    return f"manylinux_2_17_{processor}", f"manylinux2014_{processor}", f"musllinux_1_1_{processor}"


# Go 1.27 and later need macOS 13 (https://go.dev/doc/go1.27#darwin).
MACHINES = {
    "linux/amd64": Machine("linux", "amd64", _linux("x86_64")),
    "linux/arm64": Machine("linux", "arm64", _linux("aarch64")),
    "darwin/amd64": Machine("darwin", "amd64", ("macosx_13_0_x86_64",)),
    "darwin/arm64": Machine("darwin", "arm64", ("macosx_13_0_arm64",)),
    "windows/amd64": Machine("windows", "amd64", ("win_amd64",)),
}
"""The machines that drey is released for."""

_GO = {"x86_64": "amd64", "aarch64": "arm64"}
"""Go's names of processors, by those of the systems."""


def here() -> Machine:
    """Returns the machine of this Python, or that which GOOS and GOARCH name."""
    named = os.environ.get("GOOS"), os.environ.get("GOARCH")
    if all(named):
        try:
            return MACHINES["/".join(map(str, named))]
        except KeyError:
            raise SystemExit(f"drey has no wheel for {'/'.join(map(str, named))}: want GOOS/GOARCH one of {', '.join(MACHINES)}") from None
    system = {"win32": "windows"}.get(sys.platform, sys.platform)
    processor = platform.machine().lower()
    machine = MACHINES.get(f"{system}/{_GO.get(processor, processor)}")
    if machine is not None and sys.maxsize > 1 << 32:
        return machine
    # Go may know others, such as linux/riscv64: a wheel of one's own has Python's name of the platform.
    return Machine("", "", (sysconfig.get_platform().replace("-", "_").replace(".", "_"),))


NOTICES = "THIRD_PARTY_NOTICES.txt"


@dataclass(frozen=True)
class Program:
    """The executable, and the licence notices that have to be distributed with it."""

    executable: bytes
    notices: bytes


def compile(repository: Path, machine: Machine, released: bool = False) -> Program:
    """Returns the program, or ends with what is missing. One that is released has no paths of this machine, and takes longer to compile."""
    options = ["-reproducible"] * released + [f"-platform={machine.system}/{machine.processor}"] * bool(machine.system)
    _say("drey: Go compiles the program, which takes some minutes the first time")
    with tempfile.TemporaryDirectory(prefix="drey-build-") as directory:
        release_tool(repository, "build", *options, directory)
        return Program(Path(directory, machine.program).read_bytes(), Path(directory, NOTICES).read_bytes())


def release_tool(repository: Path, *arguments: str) -> str:
    """Runs deploy/release, and returns what it prints."""
    go = shutil.which("go")
    if not (repository / "cmd" / "drey").is_dir():
        raise SystemExit(
            f"drey's program is compiled from the repository that python/ lies in, and {repository} is not it: install from a clone"
        )
    if go is None:
        raise SystemExit(
            "drey's program has to be compiled, and there is no Go on the PATH: install Go (https://go.dev/dl/), or a wheel, which "
            "has the program in it (make wheel in drey's sources makes them, on any machine that has Go)"
        )
    command = [go, "run", "./deploy/release", *arguments]
    environment = {**os.environ, "CGO_ENABLED": "0", "GOOS": "", "GOARCH": ""}
    ran = subprocess.run(command, cwd=repository, env=environment, stdout=subprocess.PIPE, text=True)
    if ran.returncode != 0:
        raise SystemExit(f"Go did not compile drey's program: see above what it says ({' '.join(command[1:])} in {repository})")
    return ran.stdout.strip()


def _say(text: str) -> None:
    """Writes a line to the terminal, where there is one: pip keeps what a build prints to itself."""
    try:
        with open("CONOUT$" if sys.platform == "win32" else "/dev/tty", "w", encoding="utf-8") as terminal:
            terminal.write(f"\n{text}\n")
    except OSError:
        print(text, file=sys.stderr, flush=True)
