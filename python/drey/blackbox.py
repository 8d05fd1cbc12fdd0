"""Log densities that only Python can evaluate. The program sends batches of points here while it samples.

docs/adr/0072-black-boxes-and-guides.md has the protocol.
"""

from __future__ import annotations

import contextlib
import math
import numbers
import secrets
import socket
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from drey.errors import InputError, ModelError

_VARIABLE = "DREY_BLACK_BOX"

_VECTOR = "theta"
"""The site of a function that takes one vector, as emcee's examples call it."""

_POLL_SECONDS = 0.1  # how soon the server notices a run that has ended without connecting
_TOKEN_SECONDS = 10.0  # how long a client may take to send the token


class BlackBox:
    """A log density that is any Python function, without a gradient. drey.sample samples it on this machine.

    f(values, *args, **kwargs) returns the log posterior density up to a constant, or -inf outside its support; the
    arguments are those that follow the model in drey.sample. parameters is either their number, and values is then a
    vector as in emcee, or a dict as for LogDensity, and values is then a dict. Jacobians of constraints are added.

    Each batch has one point for each chain. With vectorize=True f gets the whole batch, with a leading axis, and
    returns a vector. Otherwise pool, an object with a method map such as multiprocessing.Pool, shares it out.
    """

    def __init__(
        self,
        f: Callable[..., Any],
        parameters: int | Mapping[str, Any],
        *,
        vectorize: bool = False,
        pool: Any = None,
        dims: Mapping[str, Sequence[str]] | None = None,
        coords: Mapping[str, Sequence[Any]] | None = None,
    ) -> None:
        if not callable(f):
            raise InputError(f"BlackBox: want a function first, not {type(f).__name__}")
        if vectorize and pool is not None:
            raise InputError("BlackBox: a vectorized function takes the whole batch, so it can't use a pool")
        self._flat = not isinstance(parameters, Mapping)
        if isinstance(parameters, Mapping):
            self.parameters = dict(parameters)
        elif isinstance(parameters, numbers.Integral) and parameters > 0:
            self.parameters = {_VECTOR: int(parameters)}
        else:
            raise InputError(f"BlackBox: want the number of parameters or a dict of their shapes, not {parameters!r}")
        self.fn, self._vectorize, self._pool = f, vectorize, pool
        self.labels = {"dims": dims, "coords": coords}


class _Bound:
    """A function with its further arguments, which a pool can pickle."""

    def __init__(self, f: Callable[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> None:
        self._f, self._args, self._kwargs = f, args, kwargs

    def __call__(self, values: Any) -> Any:
        return self._f(values, *self._args, **self._kwargs)


class Evaluator:
    """Answers one run's requests. shapes has the parameters' shapes, in the order in which a point lists them."""

    def __init__(
        self, box: BlackBox, args: Sequence[Any], kwargs: Mapping[str, Any], shapes: Mapping[str, Sequence[int]]
    ) -> None:
        self._box, self._f, self._shapes = box, _Bound(box.fn, args, kwargs), shapes
        self._width = sum(map(math.prod, shapes.values()))
        self._repeatable = False
        self._nans, self._first_nan = 0, ""
        self._error: BaseException | None = None

    @contextlib.contextmanager
    def serving(self, note: Callable[[str], None]) -> Iterator[dict[str, str]]:
        """Yields the environment for the program, and answers it meanwhile. Raises what the function has raised."""
        token, ended = secrets.token_hex(16), threading.Event()
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(_POLL_SECONDS)
            threading.Thread(target=self._serve, args=(server, token.encode(), ended), daemon=True).start()
            try:
                yield {_VARIABLE: f"{server.getsockname()[1]} {token}"}
            finally:
                ended.set()
        if self._error is not None:
            raise self._error
        if self._nans:
            note(f"The function returned NaN {self._nans} times, first at {self._first_nan}. NaN counts as -inf.")

    def _serve(self, server: socket.socket, token: bytes, ended: threading.Event) -> None:
        while not ended.is_set():
            with contextlib.suppress(OSError):  # nobody has connected yet, or the program has ended
                connection, _ = server.accept()
                with connection, connection.makefile("rb") as stream:
                    connection.settimeout(_TOKEN_SECONDS)
                    if secrets.compare_digest(stream.read(len(token)), token):
                        connection.settimeout(None)
                        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                        self._answer(connection, stream)

    def _answer(self, connection: socket.socket, stream: Any) -> None:
        import numpy as np

        while size := 8 * self._width * int.from_bytes(stream.read(8), "little"):
            request = stream.read(size)
            if len(request) < size:
                return
            try:
                densities = self._densities(np.frombuffer(request, "<f8").reshape(-1, self._width))
            except BaseException as e:  # for the caller's thread; closing the connection ends the run
                self._error = e
                return
            connection.sendall(densities.astype("<f8").tobytes())

    def _densities(self, points: Any) -> Any:
        """Returns the log densities of a batch: finite or -inf."""
        import numpy as np

        out = np.full(len(points), -np.inf)
        finite = np.isfinite(points).all(1)  # a constraint's transform may overflow
        if finite.any():
            out[finite] = self._call(points[finite])
        if np.isfinite(out).any() and not self._repeatable:
            self._check_repeatable(points[finite], out[finite])
        if (out < np.inf).all():
            return out
        if (out == np.inf).any():
            raise ModelError(f"the function returns +inf at {self._describe(points[out.argmax()])}: bound it there")
        nans = np.isnan(out)
        self._nans += int(nans.sum())
        self._first_nan = self._first_nan or self._describe(points[nans.argmax()])
        return np.where(nans, -np.inf, out)

    def _check_repeatable(self, points: Any, first: Any) -> None:
        """Refuses a noisy function, on which the samplers are biased."""
        import numpy as np

        self._repeatable = True
        if not np.allclose(self._call(points), first, rtol=1e-9, atol=1e-6, equal_nan=True):
            raise ModelError("the function returns different values for the same point: fix the seed that it uses")

    def _call(self, points: Any) -> Any:
        import numpy as np

        points = points.copy()  # the function may change its argument
        if self._box._vectorize:
            results = self._f(self._values(points))
        else:
            each = map if self._box._pool is None else self._box._pool.map
            results = list(each(self._f, [self._values(point) for point in points]))
        with contextlib.suppress(ValueError):  # results of different shapes
            out = np.asarray(results)
            if out.dtype.kind in "iuf" and out.size == len(points):
                return out.ravel()
        if self._box._vectorize:
            raise ModelError(f"the function must return one number per point ({len(points)}), not {results!r:.80}")
        raise ModelError(f"the function must return one number, the log density, without blobs, not {results[0]!r:.80}")

    def _values(self, points: Any) -> Any:
        """Returns a point, or a batch of them, as the function takes it."""
        if self._box._flat:
            return points
        out, at = {}, 0
        for name, shape in self._shapes.items():
            size = math.prod(shape)
            out[name] = points[..., at : at + size].reshape((*points.shape[:-1], *shape))[()]
            at += size
        return out

    def _describe(self, point: Any) -> str:
        values = {_VECTOR: point} if self._box._flat else self._values(point)
        return ", ".join(f"{name}={x}" for name, x in values.items())


def defaults(command: str, options: Mapping[str, Any]) -> dict[str, Any]:
    """Returns a run's options with the defaults for a black box, or refuses what it can't do."""
    if command != "run" or "cluster" in options:
        raise InputError(
            "a BlackBox has no gradient and runs only in this process: use drey.sample without cluster=, or write it "
            "in JAX as a drey.LogDensity"
        )
    kernel = options.get("kernel", "slice")
    if kernel not in ("slice", "aies", "sa"):
        raise InputError(f"kernel={kernel!r} can't sample a BlackBox: use slice, which is the default, aies or sa")
    chains = options.get("chains")
    return {
        "kernel": kernel,
        **({"metric": "dense"} if kernel == "slice" else {}),  # nearly invariant under affine maps, as the others are
        "adapt": "per-chain",  # the pooled schedule is too short to learn strong correlations without gradients
        "engine": "wasm",
        "batch": 4 if chains in (None, "auto") else chains,  # one pack has all chains, so that they share each request
        **options,
    }
