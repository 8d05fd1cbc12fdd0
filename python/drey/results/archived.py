"""Runs in object storage, which the program downloads with its own credentials."""

from __future__ import annotations

import shutil
import tempfile
import weakref

from drey import process


def local_directory(directory: str, owner: object) -> str:
    """Returns the directory of a run. For s3://… and gs://… that is a temporary copy, which lasts as long as owner."""
    if not directory.startswith(("s3://", "gs://")):
        return directory
    copy = tempfile.mkdtemp(prefix="drey-run-")
    remove = weakref.finalize(owner, shutil.rmtree, copy, ignore_errors=True)
    try:
        process.call("pull", "--", directory, copy)
    except BaseException:
        remove()
        raise
    return copy
