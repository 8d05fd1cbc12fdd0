"""The modules of drey and drey_export import each other in one direction.

An import inside a function counts. One under TYPE_CHECKING never runs, and doesn't.
"""

import ast
import graphlib
import importlib.util
from pathlib import Path

import pytest

PYTHON = Path(__file__).parents[2]


def executed(node):
    yield node
    only_for_types = isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING")
    for child in node.orelse if only_for_types else ast.iter_child_nodes(node):
        yield from executed(child)


def imported(path, package, modules):
    """Yields the modules that a file names in its imports."""
    for node in executed(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = importlib.util.resolve_name("." * node.level + (node.module or ""), package)
            names = (f"{base}.{alias.name}" for alias in node.names)
            yield from (name if name in modules else base for name in names)


def parents(module):
    parts = module.split(".")
    return {".".join(parts[:end]) for end in range(1, len(parts))}


def cycle(root, packages):
    """Returns the modules of an import cycle, or [] if there is none."""
    paths = [path.relative_to(root) for package in packages for path in sorted((root / package).rglob("*.py"))]
    modules = {".".join(path.with_suffix("").parts).removesuffix(".__init__"): path for path in paths}
    assert set(packages) <= set(modules)
    graph = {}
    for module, path in modules.items():
        names = set(imported(root / path, ".".join(path.parent.parts), modules))
        # Importing a module also runs the packages around it, unless the importer is inside them.
        around = {parent for name in names for parent in parents(name)} - parents(module)
        graph[module] = sorted((names | around) - {module})
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return error.args[1][::-1]
    return []


def test_no_cycle():
    found = cycle(PYTHON, ["drey", "drey_export"])
    assert not found, " imports ".join(found)


@pytest.mark.parametrize(
    ("text", "circular"),
    [
        ("import a", True),
        ("from a import __version__", True),
        ("def f():\n    from . import high", True),
        ("from b import other", True),
        ("from a import leaf", False),
        ("if TYPE_CHECKING:\n    from a.high import X", False),
    ],
)
def test_cycles_are_found(text, circular, tmp_path):
    files = {"a/__init__": "import a.high", "a/high": "from a import low", "a/low": text, "a/leaf": ""}
    files |= {"b/__init__": "", "b/other": "from a import leaf"}
    for name, source in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / f"{name}.py").write_text(source)
    assert bool(cycle(tmp_path, ["a", "b"])) == circular
