"""The files of a release, around a stand-in for the compiled program."""

import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import packaging.version
import pytest

sys.path.append(str(Path(__file__).resolve().parents[2] / "backend"))
from drey_build import ROOT, compiler, metadata, release, versions


def build(directory):
    directory.mkdir()
    project = metadata.read(ROOT)
    paths = [release.write_chart(directory, project.version), release.write_r_package(directory, project.version)]
    for name in ("linux/arm64", "windows/amd64"):
        program = compiler.Program(name.encode(), f"notices for {name}".encode())
        paths += release.write_program(directory, project, compiler.MACHINES[name], program)
    return release.write_checksums(directory, paths)


def test_archives_hold_the_program(tmp_path):
    build(tmp_path / "dist")
    stem = f"drey-{metadata.read(ROOT).version.semantic}"
    with tarfile.open(tmp_path / "dist" / f"{stem}-linux-arm64.tar.gz") as tar:
        program = tar.getmember(f"{stem}-linux-arm64/drey")
        assert program.mode == 0o755
        assert tar.extractfile(program).read() == b"linux/arm64"
        assert f"{stem}-linux-arm64/LICENSE" in tar.getnames()
        assert tar.extractfile(f"{stem}-linux-arm64/{compiler.NOTICES}").read() == b"notices for linux/arm64"
    with zipfile.ZipFile(tmp_path / "dist" / f"{stem}-windows-amd64.zip") as zipped:
        assert zipped.read(f"{stem}-windows-amd64/drey.exe") == b"windows/amd64"
        assert zipped.read(f"{stem}-windows-amd64/{compiler.NOTICES}") == b"notices for windows/amd64"


@pytest.mark.parametrize(
    ("semantic", "python", "r"),
    [
        ("0.2.0", "0.2.0", "0.2.0"),
        ("0.2.0-dev", "0.2.0.dev0", "0.2.0.9000"),
        ("1.10.3-dev.20260102030405.g00000ff0", "1.10.3.dev20260102030405+g00000ff0", "1.10.3.9000.255"),
        ("0.2.0-dev.20260102030405.gffffffff.dirty", "0.2.0.dev20260102030405+gffffffff.dirty", "0.2.0.9000.268435455"),
    ],
)
def test_version_in_each_syntax(semantic, python, r, tmp_path):
    version = versions.parse(semantic)
    assert version == versions.Version(semantic, python, r)
    assert str(packaging.version.Version(python)) == python
    with tarfile.open(release.write_r_package(tmp_path, version)) as tar:
        assert f"Version: {r}" in tar.extractfile("drey/DESCRIPTION").read().decode().splitlines()
        assert "drey/NAMESPACE" in tar.getnames()
        assert "drey/.Rbuildignore" not in tar.getnames()
    with tarfile.open(release.write_chart(tmp_path, version)) as tar:
        chart = tar.extractfile("drey/Chart.yaml").read().decode()
        assert f"\nversion: {semantic}\n" in chart
        assert f'\nappVersion: "{semantic}"' in chart


def test_checksums_are_reproducible_and_complete(tmp_path):
    first, second = build(tmp_path / "first"), build(tmp_path / "second")
    assert first.read_text() == second.read_text()
    assert len(first.read_text().splitlines()) == len(list(first.parent.iterdir())) - 1
    if shutil.which("sha256sum") is None:
        pytest.skip("skipped: no sha256sum")
    subprocess.run(["sha256sum", "--check", "--strict", first.name], cwd=first.parent, check=True)


def test_helm_renders_the_chart(tmp_path):
    if shutil.which("helm") is None:
        pytest.skip("skipped: no helm")
    chart = release.write_chart(tmp_path, versions.parse("0.2.0-dev.20260102030405.g00000ff0"))
    rendered = subprocess.run(["helm", "template", "drey", chart], capture_output=True, text=True, check=True).stdout
    assert "kind: StatefulSet" in rendered
    assert "drey:0.2.0-dev.20260102030405.g00000ff0" in rendered


def test_unknown_platform(tmp_path):
    with pytest.raises(SystemExit, match="plan9/386: choose from linux/amd64"):
        release.main(tmp_path, ["plan9/386"])
