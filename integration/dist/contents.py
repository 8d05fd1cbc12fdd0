"""Checks the files of a release for this platform: python contents.py DIRECTORY VERSION.

It unpacks the archive into the working directory. The notices are compared with the modules that Go's linker has
recorded in the executable, which their generator does not read.
"""

from __future__ import annotations

import hashlib
import io
import os
import re
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

NOTICES = "THIRD_PARTY_NOTICES.txt"


def untar(data: bytes) -> dict[str, bytes]:
    """Returns the files of a tar archive by name."""
    with tarfile.open(fileobj=io.BytesIO(data)) as tar:
        return {member.name: file.read() for member in tar if (file := tar.extractfile(member))}


def artefacts(path: Path) -> list[dict[str, bytes]]:
    """Returns the files of an archive, of a wheel or of each layer of an image, without their directories."""
    if path.suffix == ".whl":
        with zipfile.ZipFile(path) as wheel:
            found = [{name: wheel.read(name) for name in wheel.namelist()}]
    elif path.suffix == ".tar":
        found = [untar(blob) for blob in untar(path.read_bytes()).values() if blob.startswith(b"\x1f\x8b")]
    else:
        found = [untar(path.read_bytes())]
    assert found, f"{path.name} has no layer"
    return [{Path(name).name: data for name, data in files.items()} for files in found]


def check_notices(path: Path) -> None:
    """Checks that an artefact has a section for each module of its executable, and for no other."""
    for files in artefacts(path):
        assert NOTICES in files, f"{path.name} has no {NOTICES}"
        notices = files[NOTICES].decode()
        linked = {b" ".join(found).decode() for found in re.findall(rb"\ndep\t(\S+)\t(v\S+)\th1:", files["drey"])}
        listed = set(re.findall(r"^={80}\n(\S+ v\S+)$", notices, re.MULTILINE))
        assert linked and linked == listed, f"{path.name}: the executable and its notices differ in {linked ^ listed}"
        for text in ("The Go Authors", "Source Code Form is available", "uplot/LICENSE", "Bigelow & Holmes"):
            assert text in notices, f"the notices of {path.name} lack {text!r}"
        print(f"{path.name}: notices for all {len(linked)} modules")


def check_executable(archive: Path, version: str) -> None:
    """Checks that the executable has the version, and passes it and its notices on to what it builds."""
    drey = Path("drey").resolve()
    drey.write_bytes(artefacts(archive)[0]["drey"])
    drey.chmod(0o755)
    line = subprocess.check_output([drey, "version"], text=True)
    assert re.match(rf"drey v{re.escape(version)}[ ,]", line), line
    # A Go model is compiled from this source, and must be of the same version as the command that samples it.
    subprocess.run([drey, "init", "model"], check=True, stdout=subprocess.DEVNULL)
    stamps = [path.read_text() for path in Path(os.environ["HOME"]).rglob("stamp.txt")]
    assert stamps == [f"v{version}"], f"the unpacked source has the versions {stamps}"
    if sys.platform == "linux":
        architecture = line.strip().rpartition("/")[2]
        subprocess.run([drey, "image", "--to", "own-image.tar", "--arch", architecture], check=True)
        check_notices(Path("own-image.tar"))


def main(directory: Path, version: str) -> None:
    """Checks the checksums, the notices and the executable."""
    for line in (directory / "SHA256SUMS").read_text().splitlines():
        checksum, name = line.split()
        assert hashlib.sha256((directory / name).read_bytes()).hexdigest() == checksum, f"{name} has another checksum"
    (archive,), (wheel,) = directory.glob(f"drey-{version}-*.tar.gz"), directory.glob("*.whl")
    images = [directory / f"drey-{version}-image.tar"] if sys.platform == "linux" else []
    for path in [archive, wheel, *images]:
        check_notices(path)
    check_executable(archive, version)


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
