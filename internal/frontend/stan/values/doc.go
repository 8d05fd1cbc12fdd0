// Package values implements the values of Stan programs and the operations on them.
//
// A value is either known, if it depends on data only, or traced, if it depends on parameters. An operation on known
// values is computed at once (constant folding). Any other operation is recorded with package tensor.
//
// A value may also have lanes, one for each iteration of a vectorized loop. Every operation is batched over the lanes,
// as with jax.vmap, so that a loop over rows becomes one operation on all rows. An operation that can't be batched
// panics with a VectorizeError, and the interpreter in package stan then tries another strategy for the loop. In a
// scan, only known values have all lanes at once (scan.go).
package values
