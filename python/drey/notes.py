"""Passes on what the program says about a run: warnings as Python warnings, and the plan to the progress display."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from drey import messages, warnings
from drey.progress import Display


def of_event(note: messages.Message, display: Display) -> None:
    """Reports a note that the program wrote while it ran."""
    if note.get("kind") == "plan":
        display.note(messages.phrase(note))
    else:
        display.clear()  # the warning needs a line of its own
        warnings.warn(warnings.NoteWarning, messages.phrase(note))


def of_summary(summary: Mapping[str, Any]) -> None:
    """Issues a warning for each note and warning in the summary of a run."""
    diagnostics = {warning["text"]: warning for warning in summary.get("warnings", ())}
    for sentence in summary["advice"]:
        if found := diagnostics.get(sentence):
            text = f"{messages.phrase(found)}\nFor details, in a shell: drey help diagnostics {found['section']}"
            warnings.warn(warnings.of_kind(found["kind"]), text)
        else:
            warnings.warn(warnings.NoteWarning, sentence.removeprefix("Note: "))
