// Package vmap vectorises a program over a batch, like JAX's vmap. Each batch element, or lane (typically one chain),
// gets results that are bit-identical to those of the original program.
//
// This package is part of drey's implementation, and not meant for users.
//
// Values that do not depend on a batched parameter are unchanged. The others gain a lane axis. It is normally last, so
// that elementwise operations and reductions vectorise across lanes, but it is first after Cholesky factorisations,
// triangular solves and matrix products, as StableHLO requires. Sums keep their order.
//
// Divergent control flow runs for all lanes under a mask. A Cond computes both branches and selects; nothing from the
// untaken branch reaches a lane, not even NaN. The longer branch runs only if some lane takes it, and contains its own
// selects, so nothing is copied otherwise. A While runs until its last lane is done. Lanes that are done, or that did
// not take an enclosing branch, no longer change. A carry that is unused after the loop, and whose updates all lanes
// share, stays unbatched.
//
// A select would cost a full pass over a large array, so an update inside a branch or loop is itself masked: it writes
// only the active lanes. The result of a chain of masked updates needs no select against its input, and if both
// branches update an array, the second continues from the result of the first.
package vmap
