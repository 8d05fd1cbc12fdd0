"""Predicts for a block of draws at a time, so that the predictions of many rows need not fit in memory."""

from __future__ import annotations

import mmap
import os
import tempfile
from collections.abc import Callable
from typing import TYPE_CHECKING

from drey.results.groups import Group

if TYPE_CHECKING:
    from drey.results.groups import Groups

BLOCK_BYTES = 256 << 20
"""About the size of a block's predictions."""


def in_blocks(drawn: Groups, numbers: int, seed: int, predict: Callable[[Group, int], Group]) -> Group:
    """Returns the predictions for all draws of the posterior.

    Those of several blocks are written to a temporary file, which is mapped into memory, and are read-only.

    Args:
        drawn: The run's groups.
        numbers: About how many are predicted for one draw.
        seed: That of the first block.
        predict: Returns the predictions for some draws of each chain, given a seed.
    """
    import numpy as np

    posterior = drawn["posterior"]
    chains, draws = next(iter(posterior.arrays.values())).shape[:2]
    length = max(1, BLOCK_BYTES // max(1, 8 * numbers * chains))
    if length >= draws:
        return predict(posterior, seed)

    offsets: dict[str, int] = {}
    end = 0
    with drawn.scratch(8 * numbers * chains * draws) as place, tempfile.TemporaryFile(dir=place) as file:
        for first in range(0, draws, length):
            some = {name: x[:, first : first + length] for name, x in posterior.arrays.items()}
            # Consecutive seeds would repeat the noise of a run whose seed is next to this one.
            own_seed = int(np.random.SeedSequence([seed, first]).generate_state(1)[0] >> 1)
            block = predict(posterior._replace(arrays=some), own_seed)
            for name, x in block.arrays.items():
                draw_bytes = x[0, 0].nbytes
                if name not in offsets:
                    offsets[name] = end
                    end += -(-chains * draws * draw_bytes // mmap.PAGESIZE) * mmap.PAGESIZE
                for chain in range(chains):
                    file.seek(offsets[name] + (chain * draws + first) * draw_bytes, os.SEEK_SET)
                    file.write(np.ascontiguousarray(x[chain]).data)
        file.truncate(max(end, 1))
        file.flush()
        whole = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
    arrays = {
        name: np.ndarray((chains, draws, *x.shape[2:]), x.dtype, whole, offsets[name])
        for name, x in block.arrays.items()
    }
    return block._replace(arrays=arrays)
