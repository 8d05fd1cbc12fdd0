"""What drey raises. The messages are those of the program, which say what to do."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import ParamSpec, TypeVar


class Error(Exception):
    """Something that drey was asked for has failed."""

    __module__ = "drey"

    kind: str | None = None
    """What the program says the error is about, such as "missing_column"; None for an error raised in Python."""


class InputError(Error, ValueError):
    """drey was asked for what can't be: a wrong value, a name, a file, data that don't fit the model."""

    __module__ = "drey"


class OptionError(InputError, TypeError):
    """There is no such option, or it can't be told whether a keyword is an option or the model's."""

    __module__ = "drey"


class ModelError(InputError):
    """A Python model can't be sampled as it is; the message says where and what to do."""

    __module__ = "drey"


P = ParamSpec("P")
R = TypeVar("R")


def briefly(function: Callable[P, R]) -> Callable[P, R]:
    """Returns the function with errors of this module that show the caller's line, not the way through this package."""

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        try:
            return function(*args, **kwargs)
        except Error as e:
            raise e.with_traceback(None) from None

    return call
