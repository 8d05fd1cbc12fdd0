"""The error that callers of this package get."""

import linecache
import os
import sys
import sysconfig
import traceback
from contextlib import contextmanager

import jax
import numpyro

from drey_export import betaln, sylvester


class ExportError(ValueError):
    """A model, or what is asked for with it, can't be exported; the message says what to do."""


_DREY = os.path.join(os.path.dirname(os.path.dirname(__file__)), "drey", "__init__.py")  # which one wheel installs with this package
_PACKAGES = tuple(os.path.dirname(path) + os.sep for path in (__file__, _DREY, jax.__file__, numpyro.__file__))
_LIBRARIES = tuple(sysconfig.get_path(which) + os.sep for which in ("stdlib", "platstdlib"))


def place(error):
    """' (FILE:LINE)' of the user's code that raised an error, '' where there is none."""
    found = located([(frame.filename, frame.lineno) for frame in reversed(traceback.extract_tb(error.__traceback__))])
    return f" ({found})" if found else ""


def located(frames):
    """FILE:LINE of the first of some (file, line) that is the user's, else of the first in a library that the model calls, else ''."""
    frames = [(file, line) for file, line in frames if not _in_package(file) and linecache.getline(file, line)]
    frames = [frame for frame in frames if not _in_library(frame[0])] or frames
    if not frames:
        return ""
    file, line = frames[0]
    return f"{_cell(file) or os.path.basename(file)}:{line}"


def _in_package(file):
    """Whether a file is of those packages that make models, of which PyMC's are imported by who has them."""
    return file.startswith(_PACKAGES) or any(os.path.join("site-packages", name, "") in file for name in ("pymc", "pytensor"))


def _in_library(file):
    return file.startswith(_LIBRARIES) or "site-packages" in file or "dist-packages" in file


def _cell(file):
    """What a notebook calls the cell that IPython has compiled under the name of a file: In[3]."""
    shell = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
    named = shell.compile.format_code_name(file) if hasattr(getattr(shell, "compile", None), "format_code_name") else None
    return named[1] if named else None


@contextmanager
def tracing():
    """Turns errors of the user's functions, while JAX traces them, into ones that say where they are and what to do."""
    try:
        with sylvester.in_real_numbers(), betaln.compact():
            yield
    except ExportError:
        raise
    except (jax.errors.JAXTypeError, jax.errors.JAXIndexError) as e:
        said = str(e).strip().splitlines()[0]
        raise ExportError(
            f"the model computes in Python with values that are unknown until it is sampled{place(e)}: {said} Use jnp in the place of "
            "np, and jnp.where or jax.lax.cond in the place of if and of x[x > 0]"
        ) from e
    except Exception as e:  # whatever a model raises
        raise ExportError(f"the model has no log density with a gradient{place(e)}: {words_of(e)}{_advice(e)}") from e


def words_of(error):
    """What an error of a model says, with its kind where that is half of it: the text of KeyError('x') is 'x'."""
    if isinstance(error, (AssertionError, NotImplementedError, TypeError, ValueError)):
        return str(error) or "an assertion fails"
    return f"{type(error).__name__}: {error}"


def _advice(error):
    """What to do about a mixture of 32 and 64 bits, which a loop does not carry."""
    said = str(error)
    mixed = "carry" in said and any(f"{kind}32" in said and f"{kind}64" in said for kind in ("float", "int"))
    return " Call numpyro.enable_x64() before the model's arrays are made." if mixed else ""
