"""Writes the tables of docs/benchmarks.md and the README from the published records, bench/records.jsonl."""

import re
from pathlib import Path

from bench.runner import gradient_tables, headline, records, tables, tall_tables, xla_tables
from bench.runner.records import BenchError, Record

ROOT = Path(__file__).resolve().parents[2]
PUBLISHED = ROOT / "bench" / "records.jsonl"
# Each page, and the path by which it links to the sections of docs/benchmarks.md.
PAGES = {ROOT / "docs" / "benchmarks.md": "", ROOT / "README.md": "docs/benchmarks.md"}
SUITES = (
    "large",
    "scaling",
    "posteriordb",
    "held-out-peers",
    "xla-step",
    "xla",
    "tall",
    "tall-growth",
    "gradients",
    "hard-gradients",
    "hard",
)
MARKED = re.compile(r"^(<!-- table: (\S+) -->\n).*?^(<!-- end of table -->)$", re.M | re.S)


def machines(suites: dict[str, list[Record]]) -> str:
    """Lists each machine with its suites. records.current has checked that a suite has only one."""
    names: dict[str, list[str]] = {}
    for suite, shown in suites.items():
        names.setdefault(shown[0].machine, []).append(f"`{suite}`")
    return "\n".join(f"- {machine}: {', '.join(measured)}." for machine, measured in names.items())


def tool_versions(shown: list[Record]) -> str:
    versions = {(record.tool, record.version) for record in shown}
    executables = {(record.suite, record.version) for record in shown if record.tool == "drey"}
    if len(executables) > len(dict(executables)):
        raise BenchError("a timed suite has different executables of drey; run it with one")
    peers = ", ".join(f"{tool} {version}" for tool, version in sorted(versions) if tool != "drey")
    digests = ", ".join(f"{version} for `{suite}`" for suite, version in sorted(executables))
    return f"Peers: {peers}.\nDigests of drey's executable: {digests}."


def filled(text: str, blocks: dict[str, str]) -> str:
    return MARKED.sub(lambda m: f"{m[1]}\n{blocks[m[2]]}\n\n{m[3]}", text)


def rendered(suites: dict[str, list[Record]]) -> dict[Path, str]:
    """Returns the text of each page with the tables of these records."""
    held_out = suites["held-out-peers"]
    timed = suites["large"] + suites["posteriordb"] + held_out  # scaling has only counts
    blocks = {
        "machine": f"Each suite ran on one machine:\n\n{machines(suites)}\n\n{tool_versions(timed)}",
        "held-out": tables.held_out(held_out),
        "large": tables.large(suites["large"]),
        "tall": tall_tables.against_peers(suites["tall"]),
        "tall-growth": tall_tables.growth(suites["tall-growth"], by_process=False),
        "scaling": tables.scaling_summary(suites["scaling"]),
        "posteriordb": tables.posteriordb(suites["posteriordb"]),
        "losses": tables.losses(suites["posteriordb"]),
        "gradients": gradient_tables.gradients(suites["gradients"]),
        "hard-gradients": gradient_tables.hard_summary(suites["hard-gradients"]),
        "hard": gradient_tables.convergence_summary(suites["hard"]),
        "xla-step": xla_tables.step(suites["xla-step"]),
        "xla": xla_tables.against_numpyro(suites["xla"]),
    }
    return {
        page: filled(page.read_text(), blocks | {"headline": headline.figures(suites, link)})
        for page, link in PAGES.items()
    }


def selected(path: Path) -> dict[str, list[Record]]:
    loaded = records.load(path)
    return {suite: records.current(loaded, suite) for suite in SUITES}


def publish(path: Path) -> None:
    suites = selected(path)
    if empty := [suite for suite in SUITES if not suites[suite]]:
        raise BenchError(f"{path} has no records of {', '.join(empty)}; measure them first")
    for page, text in rendered(suites).items():
        page.write_text(text)
    PUBLISHED.write_text("".join(record.line() for suite in suites.values() for record in suite))
