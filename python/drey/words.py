"""Says what the program says in the words of Python: its options for flags, and no types of Go."""

from __future__ import annotations

import re

from drey import flags

_NUMBER = re.compile(r"-?\d+(\.\d+)?")

_GO = (
    # What a model in Go could do about its data: here there are only the data to change.
    (r"(: leave the rows out), or (?:let|have) .*", r"\1"),
    (r"; (?:a field of the|those of a field of|for names its field has the) type model\.[^;,:.]*", ""),
    # Commands for a shell.
    (r"with drey run\b", "with drey.sample"),
    (r"drey run --transport\b", "drey.sample(transport=…)"),
    (r"--kernel '([^']*)'", r'kernel="\1"'),
    (r"--(init|subsample) (prior\b|median\b|\S+=\d+)", r'\1="\2"'),
    (r"draw more \((?:drey )?extend \S+ --draws (\d+)\)", r"draw \1 more of each chain (a larger draws=)"),
    (r"reparametrise \(model\.LocScaleReparam\)", "write them as mu + sigma * z with a standard normal z (NumPyro's LocScaleReparam does so)"),
)


def in_python(text: str) -> str:
    """Returns what the program says with this package's options for its flags: overwrite=True for --overwrite, draws=9 for --draws 9."""
    for said, here in _GO:
        text = re.sub(said, here, text)
    if "--" not in text:
        return text
    known = {flag["name"]: flag for command in ("fit", "predict", "run") for flag in flags.description(command)["flags"]}

    def option(found: re.Match[str]) -> str:
        flag, value = known.get(found[1]), found[2]
        if flag is None:
            return found[0]
        name = {"out": "dir"}.get(found[1], flags.in_python(found[1]))
        if flag["type"] == "bool":
            return f"{name}=True" + (f" {value}" if value else "")
        if not value:
            return name
        return f'{name}="{value}"' if value in flag.get("words", ()) else f"{name}={value}" if _NUMBER.fullmatch(value) else f"{name} {value}"

    text = re.sub(r"(?<![\w-])--([a-z][a-z-]*)(?: ([\w.-]*\w))?", option, text)
    return re.sub(r"(=[^\s,;()]+) (?=\w+=)", r"\1, ", text)
