"""The format of records: one file for each part, with one JSON object for each case."""

import json
import math
import re
from enum import StrEnum
from pathlib import Path
from typing import Any, TypeAlias

Record: TypeAlias = dict[str, Any]

SET_UP = "set-up"  # the first case of every part, which finds the plugin

DIRECTORY = re.compile(r"""(?<![\w:/.])/(?:[^\s/"':]+/)+""")  # of an absolute path


class Status(StrEnum):
    OK = "ok"
    FAILED = "failed"
    LIMIT = "limit"  # the case reached its own time limit
    CUT = "cut"  # the part's time ended during the case
    NOT_STARTED = "not started"


def portable(value: Any) -> Any:
    """Shortens paths to their last element, and turns NaN and infinities, which JSON lacks, into null."""
    if isinstance(value, str):
        return DIRECTORY.sub("…/", value)
    if isinstance(value, float):
        return value if math.isfinite(value) else None
    if isinstance(value, dict):
        return {key: portable(element) for key, element in value.items()}
    if isinstance(value, list | tuple):
        return [portable(element) for element in value]
    return value


def append(file: Path, record: Record) -> None:
    with file.open("a", encoding="utf-8") as lines:
        lines.write(json.dumps(portable(record), ensure_ascii=False) + "\n")


def load(file: Path) -> list[Record]:
    """Returns the last record of each case that started. It ignores a last line that was left incomplete."""
    latest: dict[str, Record] = {}
    for line in file.read_bytes().split(b"\n")[:-1] if file.exists() else []:
        record = json.loads(line)
        if record["status"] != Status.NOT_STARTED or record["case"] not in latest:
            latest[record["case"]] = record
    return list(latest.values())
