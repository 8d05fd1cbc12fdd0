"""Options are the flags of the program, with underscores in the place of dashes: the program itself says which there are."""

from __future__ import annotations

import difflib
import functools
import json
import os
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from drey import files, process, tables
from drey.errors import OptionError

_OWN = {"out": "dir=", "json": "", "quiet": "progress=False", "prob": "summary(prob=) of the result"}
"""Flags that this package sets itself, and what to write in their place."""

_HERE = frozenset({"dir", "progress"})
"""Options that are this package's own."""

FILE_OPTIONS = frozenset({"data", "sheet", "decimal", "allow_unmarked_stream"})
"""Options of models that read a file: the data of a Python model are its arguments."""


class Options(NamedTuple):
    """What a command of the program can be told."""

    names: frozenset[str]
    synonyms: Mapping[str, str]  # what others call them
    needless: Mapping[str, str]  # what others have, and why drey hasn't

    def unknown(self, name: str, also: Iterable[str] = ()) -> OptionError:
        """Returns the error for a name that is neither an option nor one of the others that could be meant."""
        if name in self.needless:
            return OptionError(f"there is no option {name!r}: {self.needless[name]}")
        if name in _OWN:
            return OptionError(f"there is no option {name!r}" + (f": {_OWN[name]} is what you want" if _OWN[name] else ""))
        near = self.synonyms.get(name) or next(iter(difflib.get_close_matches(name, [*self.names, *also], n=1)), None)
        what = f"neither an option nor an argument of the model ({', '.join(also)})" if also else "no option"
        return OptionError(f"{name!r} is {what}" + (f"; did you mean {near!r}?" if near else "; drey.options() lists them"))


@functools.cache
def known(command: str) -> Options:
    """Returns the options of a command."""
    told = description(command)
    names = {in_python(flag["name"]) for flag in told["flags"]} - set(_OWN) | _HERE
    synonyms = {in_python(other): in_python(flag["name"]) for flag in told["flags"] for other in flag.get("synonyms", ())}
    return Options(frozenset(names), synonyms, {in_python(name): why for name, why in told["needless"].items()})


@functools.cache
def description(command: str) -> Any:
    """Returns what the program says of a command's flags."""
    return json.loads(process.call("help", *command.split(), "--json"))


def describe(command: str = "run") -> str:
    """Returns a line for each option: its name, its values, what it does."""
    lines = []
    for flag in description(command)["flags"]:
        if flag["name"] not in _OWN and flag["name"] not in _HERE:
            values = ", ".join(flag.get("words", ())) or flag["type"]
            default = f" (default {flag['default']})" if flag["default"] not in ("", "0", "false", "[]") else ""
            lines.append(f"{in_python(flag['name'])}: {values}{default}\n    {flag['help']}")
    return "\n".join(lines)


def arguments(options: Mapping[str, Any], directory: str, command: str = "run") -> list[str]:
    """Returns options as arguments of a command; those that are None are left out. What the program reads from files goes into the directory."""
    out: list[str] = []
    for name, value in options.items():
        flag = "--" + name.replace("_", "-")
        if value is None:
            continue
        role = "data" if name == "keep_from" else name
        if role == "data" and tables.is_streamed(value):
            out.append(process.Piped(f"{flag}=-", functools.partial(tables.send, value)))
            continue
        value = files.write(role, value, directory) or value
        if isinstance(value, (list, tuple, set, frozenset)):
            out += [f"{flag}={_element(_text(v), name, command)}" for v in value]
        else:
            out.append(f"{flag}={_text(value)}")
    return out


def _element(text: str, option: str, command: str) -> str:
    """Returns one element of a list, quoted as in CSV if the command would split it at its commas or line breaks."""
    if any(c in text for c in ',"\r\n') and any(in_python(f["name"]) == option and f["type"] == "list" for f in description(command)["flags"]):
        return '"' + text.replace('"', '""') + '"'
    return text


def _text(value: Any) -> str:
    """Returns a value as the program reads it: true rather than True."""
    if isinstance(value, os.PathLike):
        return str(os.fspath(value))
    text = str(value)
    return text.lower() if text in ("True", "False") else text


def in_python(flag: str) -> str:
    """Returns the option that a flag is here."""
    return flag.replace("-", "_")
