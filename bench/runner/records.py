"""The result format: a file with one JSON object per line, and one line per run."""

import json
import math
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, TypeAlias

MAX_R_HAT, TARGET_ESS = 1.01, 400  # Vehtari et al. (2021)

Settings: TypeAlias = dict[str, Any]
Result: TypeAlias = dict[str, Any]  # one with the key "problem" has no diagnostics


class BenchError(Exception):
    """A mistake that the user can correct."""


@dataclass(frozen=True)
class Record:
    suite: str
    case: str
    tool: str
    settings: Settings
    seed: int
    machine: str
    version: str  # of the tool
    result: Result

    @property
    def key(self) -> str:
        """Identifies the run. A later record replaces an earlier one with the same key."""
        return json.dumps(asdict(self) | {"result": None}, sort_keys=True)

    def line(self) -> str:
        return json.dumps(asdict(self), separators=(",", ":"), ensure_ascii=False) + "\n"


def converged(result: Result) -> bool:
    return "problem" not in result and result["r_hat"] < MAX_R_HAT and result["ess"] >= TARGET_ESS


def rounded(x: float, digits: int = 4) -> float:
    return float(f"{x:.{digits}g}") if math.isfinite(x) else float(x)


def load(path: Path) -> list[Record]:
    """Reads the records, oldest first. It ignores a last line that a killed runner left incomplete."""
    records: dict[str, Record] = {}
    for number, line in enumerate(path.read_bytes().split(b"\n")[:-1] if path.exists() else [], start=1):
        try:
            record = Record(**json.loads(line))
        except (ValueError, TypeError) as error:
            raise BenchError(f"{path}:{number}: not a record ({error}); delete this line") from None
        records.pop(record.key, None)
        records[record.key] = record
    return list(records.values())


def append(path: Path, record: Record) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a+b") as file:
        file.seek(0)
        file.truncate(file.read().rfind(b"\n") + 1)
        file.write(record.line().encode())


def current(records: Iterable[Record], suite: str) -> list[Record]:
    """Returns a suite's records of the version of each tool that ran last. They must be from one machine."""
    selected = [record for record in records if record.suite == suite]
    versions = {record.tool: record.version for record in selected}
    selected = [record for record in selected if record.version == versions[record.tool]]
    if len(machines := sorted({record.machine for record in selected})) > 1:
        raise BenchError(f"{suite} has records from {' and '.join(machines)}; give each machine its own --records")
    return selected
