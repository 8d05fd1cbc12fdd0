"""Serves a folder from an S3 server, SeaweedFS, on the loopback interface."""

import contextlib
import json
import os
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

from bench.runner import cluster
from bench.structured.posteriors import NotInstalled
from pyarrow import fs

BUCKET, REGION, ACCESS_KEY, SECRET_KEY = "bench", "us-east-1", "bench-access-key", "bench-secret-key"
SERVICES = ("s3", "master", "volume", "filer")


def free_ports() -> dict[str, int]:
    """Returns a port for each flag of the server."""
    flags = [f"{service}.port{protocol}" for service in SERVICES for protocol in ("", ".grpc")]
    with contextlib.ExitStack() as stack:
        return {flag: stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for flag in flags}


@contextlib.contextmanager
def server(directory: Path) -> Iterator[str]:
    """Yields the URL of a server that is starting."""
    if not (weed := shutil.which("weed")):
        raise NotInstalled("weed is not in the PATH; conda-forge has it as seaweedfs")
    directory.mkdir()
    credentials = [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}]
    identity = {"name": "bench", "credentials": credentials, "actions": ["Admin", "Read", "Write", "List"]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    flags = """-s3 -dir=. -s3.config=s3.json -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none
        -s3.port.iceberg=0 -master.volumeSizeLimitMB=1024 -volume.max=64 -s3.localSocket=s3.sock
        -filer.localSocket=filer.sock"""
    ports = free_ports()
    command = [weed, "server", *flags.split(), *(f"-{flag}={port}" for flag, port in ports.items())]
    variables = {"HOME": str(directory), "TMPDIR": str(directory), "AWS_EC2_METADATA_DISABLED": "true"}
    quiet = subprocess.DEVNULL
    with subprocess.Popen(command, cwd=directory, env=variables, stdout=quiet, stderr=quiet) as process:
        try:
            yield f"http://127.0.0.1:{ports['s3.port']}"
        finally:
            process.kill()
            for service in SERVICES:  # a killed server leaves these, and no flag moves them
                name = f"seaweedfs-{service}-grpc-{ports[service + '.port.grpc']}.sock"
                Path(tempfile.gettempdir(), name).unlink(missing_ok=True)


def upload(folder: Path, endpoint: str) -> None:
    s3 = fs.S3FileSystem(
        access_key=ACCESS_KEY,
        secret_key=SECRET_KEY,
        region=REGION,
        endpoint_override=endpoint,
        allow_bucket_creation=True,
    )

    def stores_objects() -> bool:
        with contextlib.suppress(OSError):
            s3.create_dir(BUCKET)
            with s3.open_output_stream(f"{BUCKET}/ready") as target:
                target.write(b"ready")
            return True
        return False

    cluster.wait_until(stores_objects, "the S3 server", cluster.START_TIMEOUT, 1)
    for path in sorted(folder.rglob("*.parquet")):
        with s3.open_output_stream(f"{BUCKET}/rows/{path.relative_to(folder)}") as target:
            target.write(path.read_bytes())


@contextlib.contextmanager
def serving(folder: Path, scratch: Path) -> Iterator[str]:
    """Yields the s3:// URL of a copy of a folder's Parquet files. Processes that start meanwhile can read it."""
    with server(scratch / "s3") as endpoint:
        variables = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {
            "AWS_ENDPOINT_URL": endpoint,
            "AWS_REGION": REGION,
            "AWS_ACCESS_KEY_ID": ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
            "AWS_EC2_METADATA_DISABLED": "true",
        }
        with mock.patch.dict(os.environ, variables, clear=True):
            upload(folder, endpoint)
            yield f"s3://{BUCKET}/rows"
