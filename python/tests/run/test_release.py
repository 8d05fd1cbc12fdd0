"""The files of a release, around a stand-in for the compiled program."""

import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[2] / "backend"))
from drey_build import ROOT, compiler, metadata, release


def build(directory):
    directory.mkdir()
    paths = [release.write_chart(directory)]
    for name in ("linux/arm64", "windows/amd64"):
        paths += release.write_program(directory, metadata.read(ROOT), compiler.MACHINES[name], name.encode())
    return release.write_checksums(directory, paths)


def test_archives_hold_the_program(tmp_path):
    build(tmp_path / "dist")
    stem = metadata.read(ROOT).stem
    with tarfile.open(tmp_path / "dist" / f"{stem}-linux-arm64.tar.gz") as tar:
        program = tar.getmember(f"{stem}-linux-arm64/drey")
        assert program.mode == 0o755
        assert tar.extractfile(program).read() == b"linux/arm64"
        assert f"{stem}-linux-arm64/LICENSE" in tar.getnames()
    with zipfile.ZipFile(tmp_path / "dist" / f"{stem}-windows-amd64.zip") as zipped:
        assert zipped.read(f"{stem}-windows-amd64/drey.exe") == b"windows/amd64"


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
    chart = release.write_chart(tmp_path)
    rendered = subprocess.run(["helm", "template", "drey", chart], capture_output=True, text=True, check=True).stdout
    assert "kind: StatefulSet" in rendered


def test_unknown_platform(tmp_path):
    with pytest.raises(SystemExit, match="plan9/386: choose from linux/amd64"):
        release.main(tmp_path, ["plan9/386"])
