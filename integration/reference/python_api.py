"""Prints the Python API reference as Markdown. Its argument is the folder that holds the packages.

It reads the syntax trees and imports nothing, so it needs neither JAX nor any other package.
"""

from __future__ import annotations

import ast
import itertools
import re
import sys
from collections.abc import Iterator
from pathlib import Path

INTRODUCTION = """# Python API reference

Package `drey` samples models and reads runs. Package `drey_export` writes a model to a program file.
[Models in Python](../models/python.md) and [Exporting NumPyro models](../models/numpyro-export.md) are the guides."""

MODULES = ("drey", "drey.pymc", "drey.numpyro", "drey.meridian", "drey.results", "drey_export")
WIDTH = 88  # a longer signature gets a line for each parameter

Definition = ast.FunctionDef | ast.ClassDef


def parse(folder: Path, module: str) -> ast.Module:
    path = folder.joinpath(*module.split("."))
    return ast.parse((path / "__init__.py" if path.is_dir() else path.with_suffix(".py")).read_text("utf-8"))


def exported(tree: ast.Module) -> list[str]:
    """Returns the names in a module's __all__, without those such as __version__."""
    for node in tree.body:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "__all__":
            return [name for name in ast.literal_eval(node.value) if not name.startswith("_")]
    raise LookupError("the module has no __all__")


def locate(folder: Path, module: str, name: str) -> tuple[str, Definition]:
    """Returns the module that defines a module's name, following imports, and the definition."""
    for node in parse(folder, module).body:
        if isinstance(node, Definition) and node.name == name:
            return module, node
        if isinstance(node, ast.ImportFrom) and node.module:
            for alias in node.names:
                if (alias.asname or alias.name) == name:
                    return locate(folder, node.module, alias.name)
    raise LookupError(f"{module} does not define {name}")


def parameter(argument: ast.arg, default: ast.expr | None = None, prefix: str = "") -> str:
    text = prefix + argument.arg
    if argument.annotation:
        text += f": {ast.unparse(argument.annotation)}"
    equals = " = " if argument.annotation else "="
    return text + equals + ast.unparse(default) if default else text


def parameters(arguments: ast.arguments) -> list[str]:
    positional = arguments.posonlyargs + arguments.args
    defaults = [*[None] * (len(positional) - len(arguments.defaults)), *arguments.defaults]
    texts = [parameter(*pair) for pair in zip(positional, defaults, strict=True)]
    if arguments.posonlyargs:
        texts.insert(len(arguments.posonlyargs), "/")
    if arguments.vararg:
        texts.append(parameter(arguments.vararg, prefix="*"))
    elif arguments.kwonlyargs:
        texts.append("*")
    texts += [parameter(*pair) for pair in zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True)]
    if arguments.kwarg:
        texts.append(parameter(arguments.kwarg, prefix="**"))
    return [text for text in texts if text != "self"]


def signature(name: str, function: ast.FunctionDef) -> str:
    result = ast.unparse(function.returns) if function.returns else ""
    if any(ast.unparse(decorator).endswith("property") for decorator in function.decorator_list):
        return f"{name}: {result}" if result else name
    texts, end = parameters(function.args), f") -> {result}" if result else ")"
    line = f"{name}({', '.join(texts)}{end}"
    return line if len(line) <= WIDTH else "\n".join([f"{name}(", *(f"    {text}," for text in texts), end])


def escape(text: str) -> str:
    """Escapes what Markdown would take for emphasis, links or HTML, except in code spans."""
    return re.sub(r"(`[^`]*`)|([*<\[\]]|\b_)", lambda m: m[1] or "\\" + m[2], text)


def prose(docstring: str | None) -> Iterator[str]:
    """Yields a docstring's paragraphs. Indented ones, and sections such as Args, keep their layout."""
    for paragraph in filter(None, (docstring or "").split("\n\n")):
        laid_out = re.search(r"(?m)^(\s|>>>)", paragraph)
        yield f"```text\n{paragraph}\n```" if laid_out else escape(paragraph)


def entry(heading: str, declaration: str, docstring: str | None) -> Iterator[str]:
    yield heading
    yield f"```python\n{declaration}\n```"
    yield from prose(docstring)


def members(name: str, definition: Definition) -> Iterator[str]:
    """Yields the entries of a class's public fields, properties and methods."""
    for node, following in itertools.zip_longest(definition.body, definition.body[1:]):
        if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
            yield from entry(f"#### {name}.{node.name}", signature(node.name, node), ast.get_docstring(node))
        elif isinstance(node, ast.AnnAssign) and not (field := ast.unparse(node.target)).startswith("_"):
            docstring = ast.get_docstring(ast.Module([following], [])) if following else None
            yield from entry(f"#### {name}.{field}", ast.unparse(node), docstring)


def page(folder: Path) -> Iterator[str]:
    yield INTRODUCTION
    for module in MODULES:
        tree = parse(folder, module)
        yield f"## {module}"
        yield from prose(ast.get_docstring(tree))
        definitions = {name: locate(folder, module, name)[1] for name in exported(tree)}
        for name, node in sorted(definitions.items(), key=lambda item: isinstance(item[1], ast.ClassDef)):
            heading = f"### {module}.{name}"
            if isinstance(node, ast.FunctionDef):
                yield from entry(heading, signature(name, node), ast.get_docstring(node))
            else:
                names = [ast.unparse(base) for base in node.bases]
                public = [base for base in names if not base.startswith("_")]
                bases = f"({', '.join(public)})" if public else ""
                yield from entry(heading, f"class {name}{bases}", ast.get_docstring(node))
                yield from members(name, node)
                for mixin in (base for base in names if base not in public):  # it has no entry of its own
                    yield from members(name, locate(folder, locate(folder, module, name)[0], mixin)[1])


if __name__ == "__main__":
    print("\n\n".join(page(Path(sys.argv[1]))))
