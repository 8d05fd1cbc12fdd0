"""The manual's Python reference describes every public name, with its signature. make test-manual runs the examples."""

import dataclasses
import importlib
import importlib.util
import inspect
import re
from pathlib import Path

import pytest
from test_api import MODULES

PAGE = (Path(__file__).parents[3] / "docs" / "reference" / "python.md").read_text(encoding="utf-8")
SECTIONS = dict(re.findall(r"^### (\S+)\n(.*?)(?=^##+ |\Z)", PAGE, re.M | re.S))
NEED_JAX = ("drey.numpyro", "drey_export")
INHERITED = {"Posterior.items"}  # as of any mapping


def public(module_name):
    """Yields the heading and the value of each function, class and method. Users don't construct results."""
    module = importlib.import_module(module_name)
    for name in module.__all__:
        value = getattr(module, name)
        if not getattr(value, "__module__", "").startswith("drey"):
            continue
        is_class = inspect.isclass(value)
        yield name if is_class and module_name == "drey.results" else f"{module_name}.{name}", value
        for member in members(value) if is_class else ():
            if inspect.isfunction(getattr(value, member, None)) and f"{name}.{member}" not in INHERITED:
                yield f"{name}.{member}", getattr(value, member)


def members(cls):
    own = {name for base in cls.__mro__ if base.__module__.startswith("drey") for name in vars(base)}
    own |= set(inspect.get_annotations(cls))
    return sorted(name for name in own if not name.startswith("_"))


def parameters(function):
    found = inspect.signature(function).parameters.values()
    return [p.replace(annotation=p.empty) for p in found if p.name != "self"]


def described(section):
    """Returns the names in the first column of a section's tables."""
    return [name for cell in re.findall(r"^\| (`.*?) \|", section, re.M) for name in re.findall(r"`\**(\w+)`", cell)]


def check_function(heading, function, section):
    name = heading.rpartition(".")[2]
    signature = re.search(r"```text\n(.*?)\n```", section, re.S)[1]
    want = f"{name}{inspect.Signature(parameters(function))}".replace("'", '"')
    assert " ".join(signature.split()) == want
    assert sorted(described(section)) == sorted(p.name for p in parameters(function)), heading
    assert "**Returns** " in section, heading
    examples = re.findall(r"```(?:python|text)\n(.*?)```", section, re.S)[1:]
    assert any(f"{name}(" in example for example in examples), f"{heading} has no example"


@pytest.mark.parametrize("module", MODULES)
def test_every_name_is_described(module):
    if module in NEED_JAX and importlib.util.find_spec("numpyro") is None:
        pytest.skip(f"skipped: {module} needs JAX and NumPyro")
    for heading, value in public(module):
        if inspect.isclass(value) and issubclass(value, Exception):
            assert value.__name__ in described(SECTIONS["Warnings" if issubclass(value, Warning) else "Errors"])
        elif inspect.isclass(value) and module == "drey.results":
            attributes = {name for name in members(value) if not inspect.isfunction(getattr(value, name, None))}
            documented = set(described(SECTIONS[heading]))
            assert attributes == documented if dataclasses.is_dataclass(value) else attributes <= documented, heading
        else:
            check_function(heading, value, SECTIONS[heading])


def test_nothing_else_is_described():
    pytest.importorskip("numpyro", reason="skipped: needs JAX and NumPyro")
    assert set(SECTIONS) - {heading for module in MODULES for heading, _ in public(module)} == {"Errors", "Warnings"}
