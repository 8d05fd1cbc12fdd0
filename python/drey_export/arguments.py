"""A model's arguments as data: arrays become columns with names, everything else stays as it is."""

import inspect

import jax
import numpy as np

from drey_export import widening
from drey_export.errors import ExportError
from drey_export.lowering import Programs, spec, widened
from drey_export.originals import Originals

_OTHERS = "SUTMmO"
"""Kinds of arrays that hold no numbers: a model may look names up in them, or take their codes."""


class Arguments:
    """The arguments of a call of model, taken apart into named arrays (columns) and the rest.

    columns are as JAX has them in its current mode. precision is that of the file.
    """

    def __init__(self, model, args, kwargs, precision="f64"):
        self._double = precision == "f64"
        self._leaves, self._tree = jax.tree_util.tree_flatten((tuple(args), dict(kwargs)))
        paths = [path for path, _ in jax.tree_util.tree_flatten_with_path((tuple(args), dict(kwargs)))[0]]
        names = names_of(model, len(args))
        self.columns, self._places = {}, {}
        for i, (path, leaf) in enumerate(zip(paths, self._leaves)):
            if isinstance(leaf, (np.ndarray, jax.Array)) and leaf.dtype.kind not in _OTHERS:
                name = names[path[1].idx] if path[0].idx == 0 else str(path[1].key)
                if path[2:]:
                    name += "." + jax.tree_util.keystr(path[2:], simple=True, separator=".")
                self.columns[name] = _column(name, leaf)
                self._places[name] = i

    def stored(self, name):
        """A column as the file has it. In double precision that has all digits of the argument."""
        x = self.columns[name]
        return np.asarray(self._leaves[self._places[name]], self.stored_dtype(x.dtype)) if x.dtype.kind == "f" else x

    def types(self):
        """What the programs depend on of each array, besides its shape: its type, its library, and whether JAX's integers hold it."""
        leaves = {name: self._leaves[i] for name, i in self._places.items()}
        return [(k, x.dtype, widening.source_of(x), x.dtype.kind == "f" or np.array_equal(self.columns[k], x)) for k, x in leaves.items()]

    def stored_dtype(self, dtype):
        """The dtype in the file of what has a dtype in the model."""
        return widening.wide(widened(dtype)) if self._double else widened(dtype)

    def programs(self, given, density, position):
        """Programs that get the columns named in given, or as many of them as lose nothing in JAX's current mode.

        density(position, data) is the model's log density, from which constants are recovered in double precision.
        """
        sources = {name: widening.source_of(self._leaves[i]) for name, i in self._places.items()}
        # NumPy computes with such integers before JAX sees them: times in milliseconds, for example.
        given = [k for k in given if self.columns[k].dtype.kind == "f" or np.array_equal(self.columns[k], self._leaves[self._places[k]])]
        originals = Originals()
        if self._double and not jax.config.jax_enable_x64:
            types = {k: spec(self.columns[k].shape, self.stored(k).dtype) for k in given}
            with widening.x64():
                originals.collect(density, spec(position.shape, "float64"), types)
        if originals.ambiguous and any(sources[k] == widening.Source.NUMPY for k in given):
            return self.programs([k for k in given if sources[k] != widening.Source.NUMPY], density, position)
        how = widening.Widening(originals, sources) if self._double else None
        return Programs({k: self.stored(k) for k in given}, how, {k: self.columns[k].dtype for k in given})

    def call(self, columns):
        """(args, kwargs) with these columns in the place of their arrays, and all other arrays as they are.

        The model gets integers of the type that it was called with, so that they wrap where they did.
        """
        leaves = list(self._leaves)
        for name, x in columns.items():
            given = leaves[self._places[name]].dtype
            leaves[self._places[name]] = x.astype(given) if given.kind in "iu" and given.itemsize < x.dtype.itemsize else x
        return jax.tree_util.tree_unflatten(self._tree, leaves)


def _column(name, leaf):
    if np.ma.is_masked(leaf):  # JAX takes what is under the mask for data
        raise ExportError(f"the argument {name} has masked elements: fill them, {name}.filled(0), and leave them out with numpyro.handlers.mask")
    x = np.asarray(leaf)
    x = x.astype(widened(x.dtype))
    # JAX makes 64-bit arrays 32-bit ones where x64 is off.
    x = x.astype(jax.dtypes.canonicalize_dtype(x.dtype)) if x.dtype.kind in "biuf" else x
    if x.dtype.kind not in "biuf":
        raise ExportError(f"the argument {name} holds {x.dtype}: give numbers or booleans")
    return x


def names_of(model, count):
    """Names of positional arguments: the model's own, where its signature can be seen through handlers."""
    function = model
    while not inspect.isroutine(function) and getattr(function, "fn", None) is not None:
        function = function.fn
    try:
        parameters = list(inspect.signature(function).parameters.values())
    except (TypeError, ValueError):
        parameters = []
    names = []
    for p in parameters:
        if p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD):
            names.append(p.name)
    return names[:count] + [f"argument_{i}" for i in range(len(names), count)]
