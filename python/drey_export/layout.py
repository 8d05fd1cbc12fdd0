"""Sites and their places in the position, the vector of all latent sites on unconstrained space."""

import datetime
import math
import sys

import jax
import jax.numpy as jnp
import numpy as np

from drey_export.cholesky import with_fast_cholesky
from drey_export.errors import ExportError
from drey_export.lowering import dtype_name, line, widened


class Layout:
    """Which part of the position each latent site has: shapes maps names to shapes on unconstrained space, in order."""

    def __init__(self, shapes, float_dtype):
        self.shapes = {name: tuple(shape) for name, shape in shapes.items()}
        self.float = float_dtype
        self.offsets, at = {}, 0
        for name, shape in self.shapes.items():
            self.offsets[name] = at
            at += math.prod(shape)
        self.dimension = at
        if at == 0:
            raise ExportError("there are no latent sites, so nothing to infer")

    def split(self, position):
        """The unconstrained values of the sites."""
        parts = {}
        for name, shape in self.shapes.items():
            offset = self.offsets[name]
            parts[name] = position[offset : offset + math.prod(shape)].reshape(shape)
        return parts

    def join(self, values):
        """The position that has these unconstrained values."""
        return jnp.concatenate([jnp.reshape(values[name], -1).astype(self.float) for name in self.shapes])

    def spec(self):
        """The type of the position."""
        return jax.ShapeDtypeStruct((self.dimension,), self.float)


def with_gradient(density, layout, forward_mode):
    """The program (position, data) → log density, gradient, of a function that gives the first.

    forward_mode is whether JAX differentiates forwards, None where it has to.
    """

    def scalar(position, data):
        value = density(position, data)
        if jnp.shape(value) != ():
            raise ExportError(f"the log density has shape {jnp.shape(value)}: sum it")
        return value.astype(layout.float)

    def forwards(position, data):
        return {"log_density": scalar(position, data), "gradient": jax.jacfwd(scalar)(position, data)}

    def program(position, data):
        if forward_mode:
            return forwards(position, data)
        try:
            value, gradient = jax.value_and_grad(with_fast_cholesky(scalar))(position, data)
        except ValueError as e:
            if "everse-mode" not in str(e):
                raise
            if forward_mode is None:
                return forwards(position, data)
            found = line(jax.make_jaxpr(scalar)(position, data).jaxpr, ["while"])
            place = f" ({found})" if found else ""
            raise ExportError(f"the model has a loop of unknown length{place}: {e} Export with forward_mode_differentiation=True.") from e
        return {"log_density": value, "gradient": gradient}

    return program


def site(name, kind, value, dims, **more):
    """The manifest's description of a site; value has its shape and dtype."""
    shape = list(jnp.shape(value))
    return {"name": name, "kind": kind, "dtype": dtype_name(widened(value.dtype)), "shape": shape, "dims": dims, **more}


def default_dims(name, shape):
    """Names of dimensions as ArviZ makes them."""
    return [f"{name}_dim_{i}" for i in range(len(shape))]


def apply_dims(sites, dims, coords):
    """Puts the user's names of dimensions into sites and returns their coordinates, as those of a manifest."""
    by_name = {s["name"]: s for s in sites}
    for name, given in (dims or {}).items():
        s = by_name.get(name)
        if s is None:
            raise ExportError(f"dims names {name!r}, which is no site (sites: {', '.join(by_name)})")
        given = [given] if isinstance(given, str) else list(given)
        if len(given) > len(s["shape"]):
            raise ExportError(f"dims has {len(given)} names for {name!r} of shape {tuple(s['shape'])}")
        s["dims"][len(s["dims"]) - len(given) :] = given
    sizes = {dim: (size, s["name"]) for s in sites for dim, size in zip(s["dims"], s["shape"])}
    for dim, labels in (coords or {}).items():
        if dim not in sizes:
            raise ExportError(f"coords names the dimension {dim!r}, which no site has (dimensions: {', '.join(sizes)})")
        size, name = sizes[dim]
        if size != len(labels):
            raise ExportError(f"coords has {len(labels)} labels for {dim!r}, of which {name!r} has {size}")
    return coordinates(coords or {})


def coordinates(coords):
    """The manifest's description of the labels of dimensions: as text, and of which type they are in Python."""
    described = {dim: _described(labels) for dim, labels in coords.items()}
    return {"coords": {dim: texts for dim, (texts, _) in described.items()}, "coord_types": {dim: kind for dim, (_, kind) in described.items()}}


def _described(labels):
    """Labels as text, and the name of the NumPy type that this text is to be read as."""
    values = list(labels)
    array = np.asarray(values)
    if array.dtype.kind == "O" and all(isinstance(x, datetime.date) and getattr(x, "tzinfo", None) is None for x in values):
        array = np.array(values, "datetime64[us]")
    if array.dtype.kind == "M":
        unit = next((unit for unit in ("D", "s") if np.all(array.astype(f"datetime64[{unit}]") == array)), np.datetime_data(array.dtype)[0])
        return [text.replace("T", " ") for text in np.datetime_as_string(array, unit=unit).tolist()], array.dtype.name
    if array.dtype.kind in "biuf":
        return [str(x) for x in array], array.dtype.name
    return _of_pandas(values) or ([str(x) for x in values], "str")


def _of_pandas(values):
    """Periods, durations or times with a zone as text, and pandas' name of their type. None for other labels."""
    pd = sys.modules.get("pandas")
    if pd is None or not values or not all(isinstance(x, (datetime.datetime, datetime.timedelta, np.timedelta64, pd.Period)) for x in values):
        return None
    index = pd.Index(values)
    if index.dtype == object:  # of several zones or frequencies
        return None
    try:
        kind = str(pd.api.types.pandas_dtype(str(index.dtype)))
    except TypeError:  # a zone without a name
        kind = str(index.tz_convert("UTC").dtype)
    return [str(x) for x in index], kind
