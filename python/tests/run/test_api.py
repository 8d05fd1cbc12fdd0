"""Every call that a released version's Python functions accepted is still accepted.

api.txt lists the public names and their parameters, one feature a line, like the snapshots in integration/api.
`python tests/run/test_api.py` adds new features to it, and never removes one.
"""

import importlib
import importlib.util
import inspect
import sys
from pathlib import Path

import pytest

SNAPSHOT = Path(__file__).with_name("api.txt")
MODULES = ["drey", "drey.meridian", "drey.numpyro", "drey.pymc", "drey.results", "drey.warnings", "drey_export"]
PROTOCOLS = {"__init__", "__call__", "__getitem__", "__iter__", "__len__", "__contains__", "__enter__", "__exit__"}


def signature_features(path, function):
    """One feature for each way to pass a parameter, and one that lists those that must be passed."""
    required = []
    for position, p in enumerate(inspect.signature(function).parameters.values()):
        if p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD):
            yield f"{path} takes {'*args' if p.kind == p.VAR_POSITIONAL else '**kwargs'}"
            continue
        if p.kind != p.KEYWORD_ONLY:
            yield f"{path} position {position} {p.name}"
        if p.kind != p.POSITIONAL_ONLY:
            yield f"{path} keyword {p.name}"
        if p.default is p.empty:
            required.append(p.name)
    yield " ".join([path, "requires", *required])


def features(path, value):
    yield path
    if inspect.isclass(value):
        for base in value.__mro__[1:-1]:
            if not base.__name__.startswith("_") and base.__module__ != "typing":
                yield f"{path} subclasses {base.__name__}"
        own = [c for c in value.__mro__ if c.__module__.startswith(("drey", value.__module__))]
        names = {name for c in own for name in [*vars(c), *inspect.get_annotations(c)]}
        for name in names:
            if not name.startswith("_") or name in PROTOCOLS:
                member = getattr(value, name, None)
                is_method = inspect.isroutine(member) and callable(member)
                yield from features(f"{path}.{name}", member if is_method else None)
    elif inspect.isroutine(value):
        yield from signature_features(path, value)


def module_features(name):
    module = importlib.import_module(name)
    borrowed = set(sys.modules["numpyro.infer"].__all__) - {"MCMC"} if name == "drey.numpyro" else set()
    own = set(module.__all__) - borrowed
    return {f for public in own for f in features(f"{name}.{public}", getattr(module, public))}


def broken(recorded, current):
    """The recorded features that are gone. A function may come to require fewer parameters, but no others."""
    requires = {f.split()[0]: set(f.split()[2:]) for f in current if f.split()[1:2] == ["requires"]}

    def relaxed(feature):
        path, *rest = feature.split()
        return rest[:1] == ["requires"] and path in requires and requires[path] <= set(rest[1:])

    return sorted(f for f in recorded - current if not relaxed(f))


@pytest.mark.parametrize("name", MODULES)
def test_snapshot(name):
    if name in ("drey.numpyro", "drey_export") and importlib.util.find_spec("numpyro") is None:
        pytest.skip(f"skipped: {name} needs JAX and NumPyro")

    def module_of(feature):
        return max((m for m in MODULES if feature.startswith(m + ".")), key=len)

    recorded = {f for f in SNAPSHOT.read_text().splitlines() if module_of(f) == name}
    current = module_features(name)
    assert broken(recorded, current) == [], "incompatible change: released programs may use these"
    assert sorted(current - recorded) == [], "if these are meant to be public, run python tests/run/test_api.py"


@pytest.mark.parametrize(
    ("after", "breaks"),
    [
        (lambda model, draws=1, *, seed=None, thin=1: None, False),
        (lambda model=None, draws=1, seed=None: None, False),
        (lambda model, draws=1: None, True),
        (lambda model, *, draws=1, seed=None: None, True),
        (lambda model, chains=4, draws=1, *, seed=None: None, True),
        (lambda model, draws, *, seed=None: None, True),
        (lambda model, draws=1, *, seed=None, thin: None, True),
    ],
)
def test_breaks_are_found(after, breaks):
    before = set(features("f", lambda model, draws=1, *, seed=None: None))
    assert bool(broken(before, set(features("f", after)))) == breaks


if __name__ == "__main__":
    sys.path.insert(0, str(Path(__file__).parents[2]))
    everything = set(SNAPSHOT.read_text().splitlines()).union(*map(module_features, MODULES))
    SNAPSHOT.write_text("".join(f + "\n" for f in sorted(everything)))
