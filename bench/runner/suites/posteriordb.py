"""drey's defaults against stanli, on the same Stan programs: all the posteriors of posteriordb."""

from bench.runner import cases, tables
from bench.runner.session import Session
from bench.runner.suites.suite import Suite


def posteriors() -> list[cases.Model]:
    """The first 25 are every sixth by name and the first 49 every third, so that a part is a systematic sample."""
    names = sorted(path.stem for path in (cases.database() / "posteriors").glob("*.json"))
    return [cases.posteriordb(name) for start in (0, 3, 1, 4, 2, 5) for name in names[start::6]]


def measure(session: Session) -> None:
    session.converge("drey", {})
    session.race(("stanli", {"metric": metric}) for metric in ("diag", "dense"))


SUITE = Suite(posteriors, measure, tables.posteriordb_details, limit=60)
