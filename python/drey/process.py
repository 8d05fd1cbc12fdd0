"""Runs drey's program as a child process, which ends in good order at Ctrl-C and when this process ends, however it does."""

from __future__ import annotations

import json
import os
import queue
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from types import FrameType
from typing import IO, Any, Literal

from drey import binary, messages
from drey.errors import Error, InputError

USAGE = 2
"""Exit status of the program where it was called wrongly."""
NOT_CONVERGED = 3
"""Exit status of the program where require_convergence has failed a run."""
INTERRUPTED = 130
"""Exit status of the program that was interrupted."""

# The program takes the end of its standard input for an interrupt (docs/reference/json-output.md): this process holds the other end.
# It writes errors and notes as JSON, with fields from which they are phrased in Python.
_ENVIRONMENT = {"DREY_UNTIL_EOF": "1", "DREY_MESSAGES": "json"}

_PREFIX = "drey: "  # of an error that is no event: a crash, or one of an older program

_MOST = 20  # lines of an error: Go's own, where memory is at its end, have hundreds

_PATIENCE = 5  # seconds for the program to remove what it has stored of a table that broke off


class Piped(str):
    """An argument that makes the program read its standard input. send is given a function that writes to that."""

    send: Callable[[Callable[[bytes], None]], None]

    def __new__(cls, text: str, send: Callable[[Callable[[bytes], None]], None]) -> Piped:
        argument = super().__new__(cls, text)
        argument.send = send
        return argument


class Outcome:
    """How the program ended."""

    def __init__(self) -> None:
        self.status = 0
        self.output = ""  # its standard output, but for events
        self.errors: list[Event] = []  # a line of its error each
        self.notes: list[Event] = []  # what it said besides; a line that is no event has only a text
        self.interrupted = False  # by this process

    def add(self, line: str) -> Event | None:
        """Records a line of standard error, and returns it if it is an event other than an error."""
        event = _event(line)
        if event is None:
            self.notes.append({"text": line})
        elif event["event"] == "error":
            self.errors.append(event)
            return None
        elif event["event"] == "note":
            self.notes.append(event)
        return event

    def error(self, scratch: str | None = None) -> Error:
        """Returns what went wrong. scratch is as for messages.phrase."""
        said = self.errors or [{"text": note["text"].removeprefix(_PREFIX)} for note in self.notes if "event" not in note]
        if self.status < 0 and not said:
            return Error(f"drey's program was killed ({signal.Signals(-self.status).name}): is there too little memory?")
        text = "\n".join(messages.phrase(line, scratch) for line in said[:_MOST]) or f"drey ended with status {self.status}"
        error = (InputError if self.status == USAGE else Error)(text)
        error.kind = said[0].get("kind") if said else None
        return error

    def was_interrupted(self) -> bool:
        """Reports whether Ctrl-C reached this process or the program, which may have had no handler yet, or have finished."""
        return self.interrupted or self.status in (INTERRUPTED, -signal.SIGINT)

    def check(self, scratch: str | None = None) -> str:
        """Returns the output, or raises what went wrong."""
        if self.was_interrupted():
            raise KeyboardInterrupt
        if self.status != 0:
            raise self.error(scratch)
        return self.output


Event = dict[str, Any]


def _event(line: str) -> Event | None:
    try:
        event = json.loads(line)
    except ValueError:
        return None
    return event if isinstance(event, dict) and "event" in event else None


def run(
    arguments: Sequence[str],
    told: Callable[[Event], None] = lambda event: None,
    events: Literal["stdout", "stderr"] = "stderr",
    environment: Mapping[str, str] | None = None,
    meanwhile: Callable[[], None] = lambda: None,
) -> Outcome:
    """Runs the program until it ends. told gets the JSON objects that it writes as lines to the given stream.

    meanwhile is called once the program has started, and before any event is passed on. If it raises, the program is killed.
    The same holds for the sending of a Piped argument, which precedes it.
    After it, the first Ctrl-C ends the program in good order, the second one at once; only that raises KeyboardInterrupt.
    """
    child = _start(arguments, environment or {})
    assert child.stdin and child.stdout and child.stderr
    live, other = (child.stdout, child.stderr) if events == "stdout" else (child.stderr, child.stdout)
    rest: list[bytes] = []
    reader = threading.Thread(target=lambda: rest.append(other.read()), daemon=True)
    reader.start()
    outcome = Outcome()
    piped = next((argument for argument in arguments if isinstance(argument, Piped)), None)
    ahead = _ReadAhead(live) if piped else None
    coming, lines = _Lines(ahead or live), []
    try:
        if piped:
            _feed(child, piped)
        meanwhile()
        while child.returncode is None:
            with _interrupts(child, outcome):
                for line in coming:
                    if events == "stderr":
                        if event := outcome.add(line):
                            told(event)
                    elif line.startswith("{"):
                        told(json.loads(line))
                    else:
                        lines.append(line)
                reader.join()
                child.wait()
    finally:  # told may raise: the program is wanted no more then
        child.stdin.close()
        if child.poll() is None:
            child.kill()
            child.wait()
        reader.join()
        if ahead:
            ahead.thread.join()
        live.close()
        other.close()
    outcome.status = child.returncode
    text = b"".join(rest).decode(errors="replace")
    if events == "stdout":
        outcome.output = "\n".join(lines)
        for line in text.splitlines():
            outcome.add(line)
    else:
        outcome.output = text
    return outcome


def _plugin_path() -> str:
    """Lists the directories from which this interpreter would import JAX's plugins. The program looks for the CUDA plugin there."""
    directories = (os.path.abspath(entry) for entry in sys.path if isinstance(entry, str))
    return os.pathsep.join(d for d in directories if os.path.isdir(os.path.join(d, "jax_plugins")))


def _start(arguments: Sequence[str], environment: Mapping[str, str]) -> subprocess.Popen[bytes]:
    try:
        return subprocess.Popen(
            [binary.path(), *arguments],
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env={**os.environ, **_ENVIRONMENT, "DREY_PYTHON_PATH": _plugin_path(), **environment},
        )
    except OSError as e:
        raise Error(f"drey's program does not start: {e}") from None


class _Unread(Exception):
    """The program has closed its standard input."""


def _feed(child: subprocess.Popen[bytes], piped: Piped) -> None:
    """Writes the program's input, and leaves the pipe open. It uses the caller's thread, which a database's cursor may insist on."""
    stdin = child.stdin
    assert stdin

    def write(data: bytes) -> None:
        rest = memoryview(data)
        try:
            while rest:  # a signal may cut a write short
                rest = rest[stdin.write(rest) :]
        except OSError:  # EPIPE, or EINVAL on Windows
            raise _Unread from None

    try:
        piped.send(write)
    except _Unread:
        pass  # the program says why
    except BaseException:
        stdin.close()
        with suppress(subprocess.TimeoutExpired):
            child.wait(_PATIENCE)
        raise


class _ReadAhead:
    """Reads a stream in a thread, so that the program never waits to write while this process waits for it to read."""

    def __init__(self, stream: IO[bytes]) -> None:
        self._chunks: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._ended = False
        self.thread = threading.Thread(target=self._fill, args=(stream,), daemon=True)
        self.thread.start()

    def _fill(self, stream: IO[bytes]) -> None:
        try:
            while chunk := stream.read(1 << 16):
                self._chunks.put(chunk)
        finally:
            self._chunks.put(b"")

    def read(self, size: int) -> bytes:
        chunk = b"" if self._ended else self._chunks.get()
        self._ended = not chunk
        return chunk


def call(*arguments: str) -> str:
    """Returns what a command of the program prints, or raises what went wrong."""
    return run(arguments).check()


class _Lines:
    """Yields the lines of a stream as they come. After an exception it goes on with the next."""

    def __init__(self, stream: IO[bytes] | _ReadAhead) -> None:
        self._stream = stream
        self._begun = b""  # of a line whose end has not come
        self._whole: list[bytes] = []

    def __iter__(self) -> Iterator[str]:
        return self

    def __next__(self) -> str:
        while not self._whole:
            chunk = self._stream.read(1 << 16)
            if not chunk and not self._begun:
                raise StopIteration
            *self._whole, self._begun = (self._begun + (chunk or b"\n")).split(b"\n")
        return self._whole.pop(0).decode(errors="replace")


@contextmanager
def _interrupts(child: subprocess.Popen[bytes], outcome: Outcome) -> Iterator[None]:
    """Hands the first Ctrl-C on to the program."""

    def interrupt(number: int, frame: FrameType | None) -> None:
        if outcome.interrupted:
            signal.default_int_handler(number, frame)
        end()

    def end() -> None:
        assert child.stdin
        outcome.interrupted = True
        child.stdin.close()

    # An exception may come amid anything, such as a message to a notebook: a handler comes between two steps. Elsewhere than in the
    # main thread there is none, and one that somebody else has set stays.
    ours = threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGINT) is signal.default_int_handler
    if ours:
        signal.signal(signal.SIGINT, interrupt)
    try:
        yield
    except KeyboardInterrupt:
        if outcome.interrupted:
            raise
        end()
    finally:
        if ours:
            signal.signal(signal.SIGINT, signal.default_int_handler)
