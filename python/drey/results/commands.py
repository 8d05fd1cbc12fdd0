"""Commands for a run's directory that may take a while."""

from __future__ import annotations

import threading
from collections.abc import Sequence

from drey import messages, process
from drey import progress as displays


class Commands:
    """Runs commands for a directory, and shows what they say: each note once, told has those that were shown."""

    def __init__(self, directory: str, told: set[str]) -> None:
        self._directory, self._told = directory, told

    def run(self, what: str, *arguments: str, scratch: str | None = None, operands: Sequence[str] = ()) -> str:
        """Is call for a command that may take more than a moment: what says what is being done."""
        display = displays.display(True)
        late = threading.Timer(1, display.show, (what, 0))
        late.start()
        try:
            outcome = process.run([*arguments, "--", self._directory, *operands])
        finally:
            late.cancel()
            late.join()
            display.clear()
        return self._output(outcome, scratch)

    def call(self, *arguments: str) -> str:
        """Runs a command and returns its output."""
        return self._output(process.run([*arguments, "--", self._directory]), None)

    def of(self, directory: str) -> Commands:
        """Returns the commands for draws that were made from these."""
        return Commands(directory, self._told)

    def _output(self, outcome: process.Outcome, scratch: str | None) -> str:
        output = outcome.check(scratch)
        for note in outcome.notes:
            self.note(messages.phrase(note, scratch))
        return output

    def note(self, line: str) -> None:
        """Shows what was said of the draws."""
        if line not in self._told:
            self._told.add(line)
            displays.display(True).note(line)
