"""Writes a NumPyro or PyMC model with its data, or any JAX log density, as one program file that `drey run` samples.

numpyro_model and pymc_model export models, log_density a function of JAX arrays. What a file holds is in docs/reference/drey-file.md of
drey's sources.
"""

from drey_export._version import __version__

try:
    import jax  # noqa: F401
    import numpyro  # noqa: F401
except ImportError as e:
    raise ImportError(f"drey_export writes models of JAX and NumPyro, and {e.name} is not installed: pip install jax numpyro") from None

from drey_export.density import log_density
from drey_export.errors import ExportError
from drey_export.model import numpyro_model
from drey_export.pymc import pymc_model

__all__ = ["ExportError", "__version__", "log_density", "numpyro_model", "pymc_model"]
