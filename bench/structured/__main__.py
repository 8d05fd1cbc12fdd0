"""Measures effective draws per CPU second on large structured posteriors, and prints the manual's tables.

The tables also show the results that earlier runs left in bench/out/structured. Run it from the repository's root.
"""

import argparse
import subprocess
import sys
from collections.abc import Callable, Collection, Iterator
from pathlib import Path

from bench.structured import results, tables, tools
from bench.structured.case_studies import CASE_STUDIES, GROUPS
from bench.structured.front_ends import FRONT_ENDS
from bench.structured.holdout import ALL, HOLDOUT
from bench.structured.posteriors import INSTEVAL, MILLION, SUITE, NotInstalled
from bench.structured.results import Case, Result

LMER_ROUNDS = 3  # at least; it takes only seconds


def names_among(choices: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        names = [name for name in text.split(",") if name]
        if unknown := [name for name in names if name not in choices]:
            raise argparse.ArgumentTypeError(f"unknown: {', '.join(unknown)}; choose from {', '.join(choices)}")
        return names

    return parse


def model_names(text: str) -> list[str]:
    """Replaces the name of a group of case studies by those of its members."""
    return [member for name in names_among([*ALL, *GROUPS])(text) for member in GROUPS.get(name, [name])]


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.structured", description=__doc__)
    add, models = parser.add_argument, [posterior.name for posterior in [*SUITE, MILLION]]
    models += [posterior.name for posterior in HOLDOUT] + list(CASE_STUDIES)
    add("--models", type=model_names, default=models, help="comma-separated (default: all but ten-million)")
    add("--tools", type=names_among(tools.TOOLS), default=tools.TOOLS, help="likewise; --tools= only prints the tables")
    add("--parameterisations", type=names_among(tools.PARAMETERISATIONS), default=tools.PARAMETERISATIONS)
    add("--continue", dest="keep", action="store_true", help="keep earlier results, and add the missing ones")
    add("--limit", type=positive, default=3600, help="CPU seconds after which a run is killed (default: %(default)s)")
    add("--rounds", type=positive, default=1, help="runs of each case, with seeds from 1; the median counts")
    add("--chains", type=positive, default=2, help="(default: %(default)s)")
    add("--draws", type=positive, default=500, help="per chain (default: %(default)s)")
    add("--peer-warmup", type=positive, help="of CmdStan and nutpie (default: their own)")
    add("--drey", type=Path, default=Path("bin/drey"), help="the program to measure (default: %(default)s)")
    add("--baseline", type=Path, help=f"drey at {tools.BASELINE} (default: built from the repository's history)")
    add("--previous", type=Path, help=f"drey at {tools.PREVIOUS} (default: likewise)")
    return parser.parse_args()


def selected_cases(args: argparse.Namespace) -> Iterator[Case]:
    for name in args.models:
        for tool in args.tools:
            if tool in tools.PEERS:
                if ALL[name] in SUITE:
                    yield from (Case(name, tool, parameterisation) for parameterisation in args.parameterisations)
            elif tool == tools.BASELINE:
                if name not in CASE_STUDIES:
                    yield Case(name, tool)
            elif name == INSTEVAL.name or tool not in ("lmer", *FRONT_ENDS):
                yield Case(name, tool)


def measure_rounds(case: Case, args: argparse.Namespace) -> list[Result]:
    rounds, older = [], {tools.BASELINE: args.baseline, tools.PREVIOUS: args.previous}
    for seed in range(1, 1 + max(args.rounds, LMER_ROUNDS * (case.tool == "lmer"))):
        settings = tools.Settings(args.drey, older, args.chains, args.draws, args.peer_warmup, args.limit, seed)
        rounds.append(tools.measure(case, settings))
        print(" | ".join(filter(None, tables.run_row(case, rounds[-1]))), file=sys.stderr)
    return rounds


def main() -> None:
    args, failures = arguments(), []
    earlier = results.load() if args.keep else {}
    for case in selected_cases(args):
        if case in earlier and earlier[case].problem != "failed":
            continue
        try:
            results.save(case, measure_rounds(case, args))
        except NotInstalled as error:
            print(f"skipped: {case} ({error})", file=sys.stderr)
        except subprocess.CalledProcessError as error:
            results.save(case, [Result(problem="failed")])
            failures.append(f"{case}: {error}")
    measured = results.load()
    print(tables.all_tables(measured))
    if failures := failures + results.disagreements(measured):
        sys.exit("\n".join(failures))


if __name__ == "__main__":
    main()
