"""The build backend: what pip installs finds its own program."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from drey import binary

PYTHON = Path(__file__).resolve().parents[2]
sys.path.append(str(PYTHON / "backend"))
import drey_build  # noqa: E402
from drey_build import compiler, metadata, wheel  # noqa: E402


def pip(*arguments):
    return subprocess.run(
        [sys.executable, "-m", "pip", "--disable-pip-version-check", *arguments], check=True, capture_output=True, text=True
    )


def test_installed_wheel(tmp_path):
    program, project = compiler.Program(Path(binary.path()).read_bytes(), b"notices"), metadata.read(PYTHON)
    name = wheel.write(tmp_path, project, compiler.here(), program, wheel.sources(PYTHON))
    pip("install", "--no-deps", "--no-index", f"--target={tmp_path / 'site'}", str(tmp_path / name))
    code = "import drey; print(drey.__version__, drey.__file__, drey.binary.path(), drey.sample('eight-schools', draws=10, progress=False)['mu'].shape)"
    environment = {k: v for k, v in os.environ.items() if k != binary.VARIABLE} | {"PYTHONPATH": str(tmp_path / "site")}
    ran = subprocess.run([sys.executable, "-c", code], env=environment, cwd=tmp_path, check=True, capture_output=True, text=True)
    site = tmp_path / "site"
    assert ran.stdout == f"{project.version.python} {site / 'drey' / '__init__.py'} {site / 'bin' / Path(binary.path()).name} (4, 10)\n"
    assert f'"{project.version.python}"' in (site / "drey_export" / "_version.py").read_text()
    assert (site / project.info / "licenses" / compiler.NOTICES).read_bytes() == b"notices"


@pytest.mark.parametrize(
    ("machine", "ending"),
    [
        ("linux/arm64", "-py3-none-manylinux_2_17_aarch64.manylinux2014_aarch64.musllinux_1_1_aarch64.whl"),
        ("darwin/arm64", "-py3-none-macosx_13_0_arm64.whl"),
        ("windows/amd64", "-py3-none-win_amd64.whl"),
    ],
)
def test_other_machines(machine, ending, monkeypatch, tmp_path):
    monkeypatch.setenv("GOOS", machine.split("/")[0])
    monkeypatch.setenv("GOARCH", machine.split("/")[1])
    assert compiler.here() is compiler.MACHINES[machine]
    assert wheel.write(tmp_path, metadata.read(PYTHON), compiler.here(), compiler.Program(b"", b""), {}).endswith(ending)


def test_without_go(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(SystemExit, match="no Go on the PATH: install Go .https://go.dev/dl/., or a wheel"):
        drey_build.build_wheel(str(tmp_path))


def test_types():
    """Type hints are for users' checkers, too."""
    api = pytest.importorskip("mypy.api", reason="skipped: no mypy")
    out, _, status = api.run(["--config-file", str(PYTHON / "pyproject.toml"), "--cache-dir", os.devnull, str(PYTHON / "drey")])
    assert status == 0, out
